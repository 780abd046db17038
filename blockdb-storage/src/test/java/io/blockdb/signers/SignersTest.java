package io.blockdb.signers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.SigningKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The two kinds of signers, against a stand-in for Vault and against scripts that misbehave. */
@Timeout(120)
class SignersTest {
    private static final Duration PATIENT = Duration.ofSeconds(60);
    private static final Duration HASTY = Duration.ofMillis(100);
    private static final String SECRET = "hvs.secret";
    private static final byte[] TEXT = "text".getBytes(UTF_8);
    private static final SigningKey KEY = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
    private static final byte[] PUBLIC = KEY.publicKeys().get(0);
    private static final byte[] SIGNATURE = KEY.sign(PUBLIC, TEXT);

    @TempDir
    private Path temp;

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private volatile HttpHandler handler;
    private HttpServer server;

    @AfterEach
    void stop() {
        if (server != null) {
            server.stop(0);
        }
    }

    private String vault() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestURI() + " "
                    + exchange.getRequestHeaders().getFirst("X-Vault-Token") + " "
                    + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            handler.handle(exchange);
        });
        server.start();
        return "vault:http://127.0.0.1:" + server.getAddress().getPort() + "/v1/team/transit/keys/db";
    }

    private static void answer(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.replace('\'', '"').getBytes(UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static void assertFails(String part, Executable call) {
        String message = assertThrows(IOException.class, call).getMessage();
        assertTrue(message.contains(part), message);
        assertFalse(message.contains(SECRET), message);
    }

    private KeyHolder script(String text, Duration timeout) throws IOException {
        Path file = Files.writeString(temp.resolve("sign"), text);
        return new Signers(timeout, "", null, null).at("command:/bin/sh " + file + " " + SECRET);
    }

    @Test
    void addressesAreStrict() {
        for (String good : List.of(
                "vault:https://vault.example.com/v1/transit/keys/a",
                "vault:http://localhost:8200/v1/ns/transit/keys/a",
                "vault:http://[::1]:8200/v1/transit/keys/a",
                "command:/a/b 01")) {
            assertTrue(Signers.isAddress(good), good);
        }
        for (String bad : List.of(
                "",
                "/a/b",
                "command:",
                "command:sign",
                "command:./sign",
                "vault:",
                "vault:http://vault.example.com/v1/transit/keys/a",
                "vault:http://127.0.0.1.example.com/v1/transit/keys/a",
                "vault:https://me:pw@vault.example.com/v1/transit/keys/a",
                "vault:https://vault.example.com:99999/v1/transit/keys/a",
                "vault:https://vault.example.com/v1/transit/keys/a?version=1",
                "vault:https://vault.example.com/v1/transit/keys/")) {
            assertFalse(Signers.isAddress(bad), bad);
        }
    }

    @Test
    void vaultIsAskedForOneVersionWithTheCurrentToken() throws IOException {
        String other = "{'public_key':'" + base64(new byte[32]) + "'}";
        String listing = "{'data':{'type':'ed25519','min_encryption_version':2,'keys':{'1':" + other + ",'10':" + other
                + ",'2':{'public_key':'" + base64(PUBLIC) + "'}}}}";
        String signed = "{'data':{'signature':'vault:v2:" + base64(SIGNATURE) + "'}}";
        handler = exchange -> answer(exchange, 200, exchange.getRequestMethod().equals("GET") ? listing : signed);
        Path token = Files.writeString(temp.resolve("token"), "first\n");
        KeyHolder signer = new Signers(PATIENT, "unused", token, null).at(vault());

        List<byte[]> keys = signer.publicKeys();
        Files.writeString(token, "second");
        assertArrayEquals(SIGNATURE, KeyHolder.signChecked(signer, PUBLIC, TEXT));

        assertEquals(2, keys.size());
        assertArrayEquals(PUBLIC, keys.get(0));
        assertEquals(
                List.of(
                        "/v1/team/transit/keys/db first ",
                        "/v1/team/transit/sign/db second {\"input\":\"dGV4dA==\",\"key_version\":2}"),
                requests);
        assertFails("no signature by version 10", () -> signer.sign(new byte[32], TEXT));
        Files.writeString(token, SECRET + "\nmore");
        assertFails("must contain one token", signer::publicKeys);
        Files.delete(token);
        assertFails("is missing or cannot be read", signer::publicKeys);
    }

    @Test
    @Tag("gate")
    void whatVaultSendsIsLimitedAndChecked() throws IOException {
        String address = vault();
        KeyHolder signer = new Signers(PATIENT, SECRET, null, null).at(address);
        handler = exchange -> answer(exchange, 403, "{'errors':['bad\\n token " + SECRET + "']}");
        assertFails("Vault answered 403 (bad token TOKEN); the token must be valid", signer::publicKeys);
        handler = exchange -> answer(exchange, 200, "<html>");
        assertFails("not Vault's JSON", signer::publicKeys);
        handler = exchange -> answer(exchange, 200, "{'data':{'type':'ecdsa-p256'}}");
        assertFails("no plain Ed25519 key", signer::publicKeys);
        handler = exchange -> answer(exchange, 200, " ".repeat(2 << 20));
        assertFails("larger than 1 MB", signer::publicKeys);
        handler = exchange -> {
            exchange.getResponseHeaders().add("Location", "/elsewhere");
            answer(exchange, 307, "{}");
        };
        assertFails("Vault answered 307", signer::publicKeys);
        assertEquals(5, requests.size());

        handler = exchange -> exchange.sendResponseHeaders(200, 100); // The body never comes.
        assertFails("did not answer within 100 ms", new Signers(HASTY, SECRET, null, null).at(address)::publicKeys);
    }

    @Test
    void aCommandPrintsBytesOrBase64AndAnInterruptDoesNotDisturbIt() throws IOException {
        Path raw = Files.write(temp.resolve("raw"), SIGNATURE);
        for (String print : List.of("cat " + raw, "echo " + base64(SIGNATURE))) {
            KeyHolder signer = script("[ \"$2 $(cat)\" = 'sign text' ] && " + print, PATIENT);
            Thread.currentThread().interrupt();
            byte[] signature = KeyHolder.signChecked(signer, PUBLIC, TEXT);
            assertTrue(Thread.interrupted());
            assertArrayEquals(SIGNATURE, signature);
        }
        KeyHolder signer = script("echo MCowBQYDK2VwAyEA" + base64(PUBLIC), PATIENT);
        assertArrayEquals(PUBLIC, signer.publicKeys().get(0));
        assertEquals("command:/bin/sh", signer.toString());
    }

    @Test
    void aCommandThatMisbehavesIsReportedWithoutItsOutput() throws IOException {
        assertFails("'public-key' ended with exit code 7", script("echo $1; echo $1 >&2; exit 7", PATIENT)::publicKeys);
        assertFails("no Ed25519 public key", script("echo $1", PATIENT)::publicKeys);
        assertFails("printed more than 4096 bytes", script("yes", PATIENT)::publicKeys);
        KeyHolder echo = script("cat", PATIENT);
        assertFails("'sign' printed 4 bytes", () -> echo.sign(PUBLIC, TEXT));
        assertFails("does not fit its public key", () -> KeyHolder.signChecked(echo, PUBLIC, new byte[64]));
        assertFails("small order", () -> KeyHolder.test(echo, new byte[32]));
        KeyHolder missing = new Signers(PATIENT, "", null, null).at("command:" + temp.resolve("none") + " " + SECRET);
        assertFails("Cannot run program", missing::publicKeys);
    }

    @Test
    void aCommandThatHangsIsKilled() throws Exception {
        Path pid = temp.resolve("pid");
        KeyHolder signer = script("echo $$ > " + pid + ".new; mv " + pid + ".new " + pid + "; exec sleep 600", HASTY);
        while (!Files.exists(pid)) {
            assertFails("did not end within 100 ms", signer::publicKeys);
        }
        while (ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).isPresent()) {
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }
}
