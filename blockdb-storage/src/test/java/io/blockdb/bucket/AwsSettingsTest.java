package io.blockdb.bucket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/** Sends nothing. */
class AwsSettingsTest {
    private static String read(String url, Map<String, String> variables) throws IOException {
        return read(new S3Connection(S3Url.parse(url), variables));
    }

    private static String read(S3Connection connection) throws IOException {
        S3Connection.Configured found = connection.configure();
        AwsCredentials keys = found.credentials().resolveCredentials();
        return found.endpoint() + " " + found.settings().region() + " " + keys.accessKeyId() + " "
                + keys.secretAccessKey() + " "
                + (keys instanceof AwsSessionCredentials session ? session.sessionToken() : null);
    }

    @Test
    @Tag("gate")
    void theUrlCountsBeforeVariablesAndVariablesBeforeFiles(@TempDir Path home) throws IOException {
        Map<String, String> variables = new HashMap<>(Map.of("HOME", home.toString()));
        assertTrue(assertThrows(
                        IOException.class,
                        () -> Buckets.open("s3://books?profile=none&endpoint=http://127.0.0.1:1", variables)
                                .get("a", 1))
                .getMessage()
                .contains("no credentials"));
        Path aws = Files.createDirectory(home.resolve(".aws"));
        Files.writeString(aws.resolve("credentials"), """
                [default]
                aws_access_key_id = a
                aws_secret_access_key = b=
                [other]
                aws_access_key_id=c
                aws_secret_access_key=d
                aws_session_token=e
                """);
        Files.writeString(aws.resolve("config"), """
                [default]
                region = eu-west-1
                [profile other]
                endpoint_url = https://localhost:443/
                """);
        assertEquals("Amazon's region eu-west-1 eu-west-1 a b= null", read("s3://books/p", variables));
        variables.putAll(Map.of("AWS_ACCESS_KEY_ID", "f", "AWS_SECRET_ACCESS_KEY", "g", "AWS_REGION", "r"));
        assertEquals("https://localhost r c d e", read("s3://books?profile=other", variables));
        variables.put("AWS_ENDPOINT_URL", "http://localhost:1");
        assertEquals("http://localhost:1 r f g null", read("s3://books", variables));
        assertEquals(
                "http://localhost:2 s f g null", read("s3://books?endpoint=http://localhost:2&region=s", variables));
    }

    @Test
    void aWrongUrlIsRefusedAndNotRepeated() {
        for (String url : List.of(
                "",
                "ftp://hush/a",
                "s3://",
                "s3://id:hush@books",
                "s3://books/a/../hush",
                "s3://books?secret=hush",
                "s3://books?kms_key=a hush",
                "s3://books?timeout=0",
                "s3://books?region=a/hush",
                "s3://books?endpoint=hush",
                "s3://books?endpoint=http://id:hush@localhost")) {
            assertFalse(assertThrows(IllegalArgumentException.class, () -> Buckets.check(url), url)
                    .getMessage()
                    .contains("hush"));
        }
    }

    @Test
    void followsTheProfileToItsServicesAndThroughChanges(@TempDir Path home) throws IOException {
        Path file = home.resolve("config");
        S3Connection connection =
                new S3Connection(S3Url.parse("s3://books"), Map.of("AWS_CONFIG_FILE", file.toString()));
        String profile = "[default]\naws_access_key_id = a\naws_secret_access_key = ";
        String endpoint = "s3 =\n  endpoint_url = http://localhost:";
        Files.writeString(file, profile + "b\nservices = own\n[services own]\n" + endpoint + 1);
        assertEquals("http://localhost:1 us-east-1 a b null", read(connection));
        Files.writeString(file, profile + "c\n" + endpoint + 2);
        assertEquals("http://localhost:2 us-east-1 a c null", read(connection));
        Files.writeString(file, profile + "b\nservices = mistyped\n[services own]\n" + endpoint + 1);
        assertTrue(assertThrows(IOException.class, connection::configure)
                .getMessage()
                .contains("[services mistyped]"));
    }
}
