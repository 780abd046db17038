package io.blockdb.server.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.security.tls.Identity;
import io.blockdb.testing.Await;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/** A server with TLS behind a real Traefik. Both listen on the loopback address. */
@Tag("gate")
class TraefikTest {
    private static final String ENDING_TLS = """
            http:
              routers:
                blockdb: { rule: PathPrefix(`/`), tls: {}, service: blockdb }
              services:
                blockdb:
                  loadBalancer: { servers: [{ url: "https://127.0.0.1:8080" }], serversTransport: checked }
              serversTransports:
                checked: { rootCAs: [cert.pem] }
            tls:
              certificates: [{ certFile: cert.pem, keyFile: key.pem }]
            """;

    @TempDir
    private Path temp;

    @Test
    void theManualsConfigurationServesHttpAndGrpc() throws Throwable {
        Matcher block =
                Pattern.compile("(?s)```yaml\n(.*?)```").matcher(Files.readString(Path.of("../docs/operate/proxy.md")));
        assertTrue(block.find());

        String grpcurl = Program.GRPCURL.require();

        through(block.group(1).replace("db.example", "localhost"), port -> {
            String put = "{\"key\":\"aw==\",\"value\":\"dg==\"}";
            String answer =
                    output(grpcurl, "-cacert", "cert.pem", "-d", put, "localhost:" + port, GrpcClient.SERVICE + "Put");
            assertTrue(answer.contains("\"sequence\""), answer);
        });
    }

    @Test
    void aCallThatArrivesOverHttp1LearnsTheCause() throws Throwable {
        through(ENDING_TLS, port -> {
            var trust = TlsChannelCredentials.newBuilder()
                    .trustManager(temp.resolve("cert.pem").toFile());
            try (GrpcClient grpc = new GrpcClient(port, trust.build())) {
                Exception refusal = assertThrows(Exception.class, () -> grpc.call(GrpcClient.get("", "k")));
                assertTrue(refusal.getMessage().contains("gRPC needs HTTP/2"), refusal::toString);
            }
        });
    }

    /** Hands over Traefik's port once HTTP works through it. */
    private void through(String configuration, ThrowingConsumer<Integer> calls) throws Throwable {
        String curl = Program.CURL.require();
        String program = Program.TRAEFIK.require();
        Identity identity = Identity.make(temp, "EC", "server");
        Path certificate = identity.writeCertificate(temp.resolve("cert.pem"));
        Path key = identity.writeKey(temp.resolve("key.pem"));
        int port = Ports.reserve();
        try (RunningServer server = new RunningServer(
                temp.resolve("db"),
                Map.of(
                        "tls.certificate",
                        certificate.toString(),
                        "tls.key",
                        key.toString(),
                        "server.shutdown_timeout",
                        "0s"))) {
            Files.writeString(temp.resolve("blockdb.yml"), configuration.replace(":8080", ":" + server.port()));
            Process traefik = new ProcessBuilder(
                            program,
                            "--global.checkNewVersion=false",
                            "--global.sendAnonymousUsage=false",
                            "--entryPoints.websecure.address=127.0.0.1:" + port,
                            "--providers.file.filename=blockdb.yml")
                    .directory(temp.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(temp.resolve("log").toFile())
                    .start();
            try {
                Await.await("HTTP works through Traefik", () -> {
                    assertTrue(traefik.isAlive(), Files.readString(temp.resolve("log")));
                    // Like a browser, curl offers both versions of HTTP.
                    return output(curl, "-s", "--cacert", "cert.pem", "https://localhost:" + port + "/api/v1/tables")
                            .contains("\"default\"");
                });
                calls.accept(port);
            } finally {
                traefik.destroyForcibly().waitFor();
            }
        }
    }

    private String output(String... command) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(temp.toFile()).redirectErrorStream(true);
        builder.environment().clear(); // A variable could name another proxy.
        try (InputStream printed = builder.start().getInputStream()) {
            return new String(printed.readAllBytes(), UTF_8);
        }
    }
}
