package io.blockdb.tls;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class CertificateHostsTest {
    @Test
    void matchesNamesWildcardsAndAddresses() throws IOException {
        List<List<?>> names = List.of(
                List.of(2, "Node1"),
                List.of(2, "*.db.example"),
                List.of(2, "127.0.0.2"),
                List.of(7, "127.0.0.1"),
                List.of(7, "0:0:0:0:0:0:0:1"));

        for (String host : List.of("node1", "a.db.example", "127.0.0.1", "[::1]")) {
            assertTrue(CertificateHosts.matches(names, host), host);
        }
        for (String host : List.of("node2", "db.example", "a.b.db.example", "127.0.0.2", "")) {
            assertFalse(CertificateHosts.matches(names, host), host);
        }
    }
}
