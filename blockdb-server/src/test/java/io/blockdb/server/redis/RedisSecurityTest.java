package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.security.tls.Identity;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests who may do what over the Redis protocol, with the principals of the database. */
@Tag("gate")
class RedisSecurityTest {
    private static final int ROUNDS = 1000;
    private static final String WRONG = "-WRONGPASS invalid username-password pair or user is disabled.";
    private static final String MISSING = "-NOAUTH Authentication required.";

    @TempDir
    private Path temp;

    private String token;

    private RedisFixture start(Map<String, String> more) throws IOException {
        Path directory = temp.resolve("data");
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            add(db, "ada", Grant.of(Role.ADMIN));
            add(db, "writer", Grant.of(Role.WRITER, TableName.of("redis")));
            Principal reader = add(db, "reader", Grant.of(Role.READER, TableName.of("redis")));
            token = db.principals().createToken(reader.id(), "t", 0, "").text().reveal();
        }
        Map<String, String> settings = new HashMap<>(more);
        settings.put("auth.enabled", "true");
        settings.put("auth.password_rounds", "100000");
        return RedisFixture.start(directory, settings);
    }

    private static Principal add(BlockDb db, String name, Grant grant) throws IOException {
        return db.principals().add(name, List.of(grant), ("secret of " + name).toCharArray(), ROUNDS, "");
    }

    @Test
    void clientsHaveTheRightsOfTheirPrincipal() throws IOException {
        try (RedisFixture server = start(Map.of());
                RespClient client = server.connect()) {
            assertEquals(MISSING, client.ask("GET", "a"));
            assertEquals(MISSING, client.ask("PING"));
            assertEquals(WRONG, client.ask("AUTH", "ada", "wrong"));
            assertEquals(WRONG, client.ask("HELLO", "3", "AUTH", "nobody", "wrong"));
            assertTrue(client.ask("HELLO", "3").startsWith("-NOAUTH HELLO must be called"));

            assertEquals("+OK", client.ask("AUTH", "writer", "secret of writer"));
            assertEquals("+OK", client.ask("SET", "a", "1"), "the first write creates the table");
        }
    }

    @Test
    void grantsOfATableCount() throws IOException {
        try (RedisFixture server = start(Map.of());
                RespClient admin = server.connect();
                RespClient writer = server.connect();
                RespClient reader = server.connect()) {
            assertTrue(admin.ask("HELLO", "3", "AUTH", "ada", "secret of ada").startsWith("map "));
            assertEquals("+OK", admin.ask("SET", "a", "1"));
            assertEquals("+OK", writer.ask("AUTH", "writer", "secret of writer"));
            assertEquals("+OK", writer.ask("SET", "a", "2"));
            assertEquals("-NOPERM", writer.ask("GET", "a").split(" ")[0]);
            assertEquals("-NOPERM", writer.ask("INCR", "a").split(" ")[0]);
            assertEquals("+OK", reader.ask("AUTH", token), "an API token is a password without a name");
            assertEquals("\"2\"", reader.ask("GET", "a"));
            assertEquals("-NOPERM", reader.ask("SET", "a", "3").split(" ")[0]);
            assertEquals("-NOPERM", reader.ask("PUBLISH", "a", "3").split(" ")[0]);
            assertEquals("-NOPERM", reader.ask("CLUSTERJOIN", "other:1").split(" ")[0]);
            assertEquals("+OK", reader.ask("SELECT", "1"));
            assertEquals("-NOPERM", reader.ask("GET", "a").split(" ")[0]);
        }
    }

    @Test
    void guessingLocksOut() throws IOException {
        try (RedisFixture server = start(Map.of("auth.lockout_failures", "3"));
                RespClient client = server.connect()) {
            for (int i = 0; i < 3; i++) {
                assertEquals(WRONG, client.ask("AUTH", "ada", "guess " + i));
            }
            String reply = client.ask("AUTH", "ada", "secret of ada");
            assertTrue(reply.startsWith("-ERR too many failed attempts"), reply);
        }
    }

    @Test
    void strangersMaySendOnlyShortCommands() throws IOException {
        try (RedisFixture server = start(Map.of());
                RespClient words = server.connect();
                RespClient bytes = server.connect()) {
            words.raw(RespClient.latin("*11\r\n"));
            assertEquals("-ERR Protocol error: unauthenticated multibulk length", words.reply());
            assertTrue(words.isClosed());
            bytes.raw(RespClient.latin("*2\r\n$4\r\nAUTH\r\n$20000\r\n"));
            assertEquals("-ERR Protocol error: unauthenticated bulk length", bytes.reply());
            assertTrue(bytes.isClosed());
        }
    }

    @Test
    void aCommandBehindTheLoginMayBeLong() throws IOException {
        try (RedisFixture server = start(Map.of());
                RespClient client = server.connect()) {
            assertEquals("+OK :0", client.say("AUTH " + token, "EXISTS" + " key".repeat(20)));
        }
    }

    @Test
    @Tag("full")
    @Timeout(60)
    void aLoginEndsWithItsToken() throws IOException {
        String brief;
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults())) {
            Principal guest = add(db, "guest", Grant.of(Role.READER));
            brief = db.principals()
                    .createToken(guest.id(), "", db.expiryAfter(Duration.ofSeconds(5)), "")
                    .text()
                    .reveal();
        }
        try (RedisFixture server = start(Map.of());
                RespClient client = server.connect()) {
            assumeTrue(client.ask("AUTH", brief).equals("+OK"), "the token has expired before the server started");
            while (!client.ask("GET", "a").equals(MISSING)) {
                assertFalse(Thread.interrupted(), "the client is still admitted");
            }
        }
    }

    @Test
    void speaksTls() throws Exception {
        Identity identity = Identity.make(temp, "EC", "server");
        Path certificate = temp.resolve("server.crt");
        Path key = temp.resolve("server.key");
        identity.writeCertificate(certificate);
        identity.writeKey(key);
        SSLContext context = Identity.client(null, List.of(identity));
        try (RedisFixture server = RedisFixture.start(
                        temp.resolve("data"),
                        Map.of("tls.certificate", certificate.toString(), "tls.key", key.toString()));
                RespClient client = new RespClient(
                        context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), server.port()))) {
            String large = "x".repeat(1_000_000);
            assertEquals("+OK", client.ask("SET", "a", large));
            for (int i = 0; i < 20; i++) {
                client.send("GET", "a");
            }
            for (int i = 0; i < 20; i++) {
                assertEquals("\"" + large + "\"", client.reply());
            }
        }
    }
}
