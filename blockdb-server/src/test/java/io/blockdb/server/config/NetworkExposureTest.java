package io.blockdb.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NetworkExposureTest {
    @Test
    void nobodyElseReachesLoopback() throws Exception {
        for (String host : List.of("127.0.0.1", "localhost", "::1")) {
            NetworkExposure exposure = NetworkExposure.of(ServerConfig.of(Map.of("server.host", host)));

            assertFalse(exposure.open(), host);
            assertEquals(Map.of(), exposure.warnings());
        }
    }

    @Test
    void reachableAddressWithoutTlsOrAuthenticationIsOpen() throws Exception {
        ServerConfig config = ServerConfig.of(Map.of("server.host", "0.0.0.0"));
        NetworkExposure exposure = NetworkExposure.of(config);

        assertTrue(exposure.open());
        assertEquals(2, exposure.warnings().size());
        assertTrue(exposure.refusal(config).contains("TLS (set tls.certificate and tls.key to PEM files) and"), "both");
    }

    @Test
    void aClusterMemberWithoutASecretIsExposedDespiteTlsAndAuthentication() throws Exception {
        ServerConfig config = ServerConfig.of(Map.of(
                "server.host", "0.0.0.0",
                "tls.certificate", "c",
                "tls.key", "k",
                "auth.enabled", "true",
                "cluster.peers", "node2:10.0.0.2:8080"));
        NetworkExposure exposure = NetworkExposure.of(config);

        assertTrue(exposure.open());
        assertEquals(List.of("open_raft_port"), List.copyOf(exposure.warnings().keySet()));
        assertTrue(exposure.refusal(config).contains("this needs a shared cluster secret"), exposure.refusal(config));
    }

    @Test
    void secretProtectsTheClusterPort() throws Exception {
        Map<String, String> settings = Map.of(
                "server.host", "0.0.0.0",
                "tls.certificate", "c",
                "tls.key", "k",
                "auth.enabled", "true",
                "cluster.peers", "node2:10.0.0.2:8080",
                "cluster.secret_file", "secret");

        assertFalse(NetworkExposure.of(ServerConfig.of(settings)).open());
    }

    @Test
    void aServerWithTlsAndAuthenticationIsNotExposed() throws Exception {
        NetworkExposure exposure = NetworkExposure.of(ServerConfig.of(
                Map.of("server.host", "0.0.0.0", "tls.certificate", "c", "tls.key", "k", "auth.enabled", "true")));

        assertFalse(exposure.open());
    }
}
