package io.blockdb.system.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.ScriptedServer;
import io.blockdb.cli.fixtures.TlsIdentities;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.S3Server;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packaged programs get the credentials of a role. Scripted servers stand for all services of Amazon. */
@Tag("full")
class AwsRolesIT {
    private static final String KEYS =
            "{'AccessKeyId':'role-key','SecretAccessKey':'s','Token':'session','Expiration':'2999-01-01T00:00:00Z'}";

    @TempDir
    private Path temp;

    private Launched.Outcome restore(ScriptedServer amazon, Map<String, String> variables) throws Exception {
        ProcessBuilder builder =
                Launched.prepare(Launched.CLI, "-d", temp.resolve("data").toString(), "restore", "s3://books/db");
        builder.environment().put("AWS_ENDPOINT_URL", amazon.url());
        builder.environment().put("AWS_EC2_METADATA_SERVICE_ENDPOINT", amazon.url());
        builder.environment().put("AWS_REGION", "eu-central-1");
        // Even a request that ignores these endpoints stays on this machine.
        String proxy = " -Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort="
                + URI.create(amazon.url()).getPort();
        builder.environment().merge("BLOCKDB_JAVA_OPTS", proxy, String::concat);
        builder.environment().putAll(variables);
        return Launched.run(builder);
    }

    private void assertSignsWithTheRole(ScriptedServer amazon, Map<String, String> variables) throws Exception {
        for (int i = 0; i < 5; i++) {
            amazon.text(404, "text/xml", "<Error><Code>NoSuchBucket</Code></Error>");
        }
        String said = restore(amazon, variables).err();
        assertTrue(said.contains("NoSuchBucket"), said);
        assertTrue(amazon.last().header("Authorization").contains("Credential=role-key/"));
        assertEquals("session", amazon.last().header("X-amz-security-token"));
    }

    @Test
    void ofAnInstance() throws Exception {
        try (ScriptedServer amazon = new ScriptedServer()) {
            amazon.text(200, "text/plain", "token")
                    .text(200, "text/plain", "books")
                    .json(200, KEYS);
            assertSignsWithTheRole(amazon, Map.of("AWS_EC2_METADATA_DISABLED", "false"));
        }
    }

    @Test
    void ofAContainer() throws Exception {
        try (ScriptedServer amazon = new ScriptedServer().json(200, KEYS)) {
            assertSignsWithTheRole(amazon, Map.of("AWS_CONTAINER_CREDENTIALS_FULL_URI", amazon.url() + "/keys"));
        }
    }

    @Test
    void ofAWebIdentityBehindAnOwnAuthority() throws Exception {
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(TlsIdentities.identity(temp, "amazon", "EC"), TlsIdentities.PASSWORD);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        try (ScriptedServer amazon = ScriptedServer.secure(context, false)) {
            String distrust = restore(amazon, S3Server.VARIABLES).err();
            assertTrue(distrust.contains("AWS_CA_BUNDLE"), distrust);
            amazon.text(200, "text/xml", """
                    <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                    <AccessKeyId>role-key</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
                    <SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
                    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""");
            assertSignsWithTheRole(
                    amazon,
                    Map.of(
                            "AWS_CA_BUNDLE", temp.resolve("amazon.crt").toString(),
                            "AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/books",
                            "AWS_WEB_IDENTITY_TOKEN_FILE",
                                    Files.writeString(temp.resolve("token"), "pod")
                                            .toString()));
            assertTrue(amazon.asked().get(0).body().contains("WebIdentityToken=pod"));
        }
    }

    @Test
    void getLoadsNoClassOfTheSdk() throws Exception {
        String loaded = Launched.script(temp.resolve("data"), """
                "$CLI" -d "$DIR" put k v && BLOCKDB_JAVA_OPTS=-verbose:class "$CLI" -d "$DIR" get k""").out();
        assertTrue(loaded.contains("io.blockdb.db.BlockDb "));
        assertFalse(loaded.contains("software.amazon"));
    }
}
