package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.security.tls.Identity;
import io.blockdb.testing.Ports;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server takes renewed certificates without a signal. {@code MemberCertificatesTest} has the port of the members. */
@Tag("posix")
@Tag("gate")
class CertificateRenewalTest {
    @TempDir
    private Path temp;

    private List<Identity> trusted = List.of();

    @Test
    void allPortsFollowASwapOfLinksAndIgnoreHalfAPair() throws Exception {
        Identity first = Identity.make(temp, "EC", "first");
        Identity second = Identity.make(temp, "EC", "second");
        trusted = List.of(first, second);
        mount(first, "1");
        Path certificate = Files.createSymbolicLink(temp.resolve("tls.crt"), Path.of("..data/tls.crt"));
        Path key = Files.createSymbolicLink(temp.resolve("tls.key"), Path.of("..data/tls.key"));
        int redis = Ports.reserve();
        try (Server server = Server.start(ServerConfig.of(Map.of(
                "database.data_dir", temp.resolve("db").toString(),
                "server.port", "0",
                "redis.port", Integer.toString(redis),
                "tls.certificate", certificate.toString(),
                "tls.key", key.toString())))) {
            assertEquals(first.certificate(), shownAt(redis));

            mount(second, "2");
            awaitShown(second, server.port(), redis);

            // A server that joins a cluster starts again in this way.
            server.restart(() -> {});
            first.writeCertificate(certificate);
            await(() -> health(server), health -> health.contains("is not the key of the certificate"));
            assertEquals(second.certificate(), shownAt(server.port()));
            assertEquals(second.certificate(), shownAt(redis));

            first.writeKey(key);
            awaitShown(first, server.port(), redis);
            await(() -> health(server), health -> health.contains("\"status\":\"healthy\""));
        }
    }

    /** Updates a secret as Kubernetes does: it fills a new folder, and replaces one link. */
    private void mount(Identity identity, String version) throws Exception {
        Path folder = Files.createDirectory(temp.resolve(version));
        identity.writeCertificate(folder.resolve("tls.crt"));
        identity.writeKey(folder.resolve("tls.key"));
        Files.move(
                Files.createSymbolicLink(temp.resolve("..new"), folder),
                temp.resolve("..data"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private void awaitShown(Identity expected, int... ports) {
        for (int port : ports) {
            await(() -> shownAt(port), expected.certificate()::equals);
        }
    }

    private Certificate shownAt(int port) throws Exception {
        try (SSLSocket socket = connect(port)) {
            return socket.getSession().getPeerCertificates()[0];
        }
    }

    private String health(Server server) throws Exception {
        try (SSLSocket socket = connect(server.port())) {
            socket.getOutputStream().write("GET /health HTTP/1.0\r\n\r\n".getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    /** A new context cannot resume a session, which would show the certificate of its first connection. */
    private SSLSocket connect(int port) throws Exception {
        return (SSLSocket)
                Identity.client(null, trusted).getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
    }
}
