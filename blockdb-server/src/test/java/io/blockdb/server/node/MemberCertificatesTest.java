package io.blockdb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.MemberConfig.FounderCheck;
import io.blockdb.server.config.NetworkExposure;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.security.tls.CertificateExpiry;
import io.blockdb.server.security.tls.Identity;
import io.blockdb.server.security.tls.TestAuthority;
import io.blockdb.testing.Ports;
import io.blockdb.tls.TlsException;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members that prove themselves with certificates. */
@Timeout(180)
@Tag("gate")
class MemberCertificatesTest {

    @TempDir
    private static Path files;

    private static Identity member;
    private static Identity stranger;

    @TempDir
    private Path data;

    @BeforeAll
    static void makeCertificates() throws Exception {
        member = Identity.make(files, "EC", "member");
        stranger = Identity.make(files, "EC", "stranger");
        member.writeCertificate(files.resolve("member.pem"));
        member.writeKey(files.resolve("member.key"));
        stranger.writeCertificate(files.resolve("stranger.pem"));
        stranger.writeKey(files.resolve("stranger.key"));
    }

    private Map<String, String> settings(String node, String identity, int port, String peer) {
        return new HashMap<>(Map.of(
                "database.data_dir", data.resolve(node).toString(),
                "cluster.node_id", node,
                "cluster.raft_port", Integer.toString(port),
                "cluster.peers", peer,
                "cluster.certificate", files.resolve(identity + ".pem").toString(),
                "cluster.key", files.resolve(identity + ".key").toString(),
                "cluster.ca", files.resolve("member.pem").toString()));
    }

    private static MemberNode start(Map<String, String> settings) throws IOException {
        ServerConfig config = ServerConfig.of(settings);
        return MemberNode.start(config, config.options(), FounderCheck.NONE);
    }

    @Test
    void membersFormAClusterAndStrangersGetNoAnswer() throws Exception {
        int first = Ports.reserve();
        int second = Ports.reserve();
        try (MemberNode a = start(settings("a", "member", first, "b:127.0.0.1:1:" + second));
                MemberNode b = start(settings("b", "member", second, "a:127.0.0.1:1:" + first))) {
            a.awaitOpen();
            b.awaitOpen();

            assertEquals(a.ledgerId(), b.ledgerId());
            assertTrue(isAnswered(member, first));
            assertFalse(isAnswered(stranger, first));
            assertFalse(isAnswered(null, first));
        }
    }

    @Test
    @Tag("full")
    void aRefusedMemberSaysWhyAndJoinsOnceItsFilesAreReplaced() throws Exception {
        int first = Ports.reserve();
        int second = Ports.reserve();
        TestAuthority authority = new TestAuthority(data.resolve("files"), Duration.ofDays(400));
        Map<String, String> ofA = settings("a", "member", first, "b:127.0.0.1:1:" + second);
        Map<String, String> ofB = settings("b", "member", second, "a:127.0.0.1:1:" + first);
        ofA.putAll(authority.issue("a", Duration.ofDays(365), "127.0.0.1"));
        ofB.putAll(authority.issue("b", Duration.ofDays(29), "127.0.0.9"));
        try (MemberNode a = start(ofA);
                MemberNode b = start(ofB)) {
            while (!a.status().cause().matches(".*refused in the TLS handshake.*IP address 127.0.0.1.*")) {
                TimeUnit.MILLISECONDS.sleep(20);
            }
            MemberCertificateLoader loader = Objects.requireNonNull(b.memberCertificate());
            List<CertificateExpiry> before = loader.expiries();
            assertEquals(
                    1,
                    CertificateExpiry.warnings(before, Instant.now().plus(Duration.ofDays(25)))
                            .size());
            assertEquals("", loader.fault(Instant.now()));
            assertTrue(loader.fault(Instant.now().plus(Duration.ofDays(30))).contains("expired"));

            authority.issue("b", Duration.ofDays(365), "127.0.0.1");
            stranger.writeKey(data.resolve("files/b.key"));
            assertThrows(TlsException.class, loader::load);
            assertEquals(before, loader.expiries());

            authority.issue("b", Duration.ofDays(365), "127.0.0.1");
            loader.duty().attempt();
            a.awaitOpen();
            b.awaitOpen();
            assertEquals(
                    List.of(),
                    CertificateExpiry.warnings(loader.expiries(), Instant.now().plus(Duration.ofDays(25))));

            List<CertificateExpiry> renewed = loader.expiries();
            authority.issue("b", Duration.ofDays(200), "127.0.0.9");
            assertTrue(
                    assertThrows(TlsException.class, loader::load).getMessage().contains("expected 127.0.0.1"));
            assertEquals(renewed, loader.expiries());
        }
    }

    /** A server of HTTP/2 speaks first. */
    private static boolean isAnswered(@Nullable Identity caller, int port) throws Exception {
        try (SSLSocket socket = (SSLSocket) Identity.client(caller, List.of(member))
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), port)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            return socket.getInputStream().read() >= 0;
        } catch (IOException refused) {
            return false;
        }
    }

    @Test
    void aCertificateOfAnotherAuthorityIsNamedAtTheStart() {
        ServerConfig config = ServerConfig.of(settings("a", "stranger", 2, "b:127.0.0.1:1"));

        TlsException refused = assertThrows(TlsException.class, new MemberCertificateLoader(config)::load);

        assertTrue(refused.getMessage().contains("stranger.pem"), refused.getMessage());
        assertTrue(refused.getMessage().contains("from an authority in"), refused.getMessage());
    }

    @Test
    void onlyAllThreeFilesProtectThePort() throws IOException {
        Map<String, String> settings = settings("a", "member", 2, "b:127.0.0.1:1");
        assertFalse(NetworkExposure.of(ServerConfig.of(settings)).clustered());

        settings.remove("cluster.ca");

        Exception refused = assertThrows(IllegalArgumentException.class, () -> ServerConfig.of(settings));
        assertTrue(refused.getMessage().contains("needs cluster.ca as well"), refused.getMessage());
    }
}
