package io.blockdb.bench.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ServersPartTest {
    @Test
    void anEtcdBefore35IsRefused() throws IOException {
        assertEquals("3.5.16", ServersPart.requireRecentEtcd("etcd Version: 3.5.16\nGo Version: go1.24"));
        assertEquals("4.0.0-rc.1", ServersPart.requireRecentEtcd("etcd Version: 4.0.0-rc.1"));
        String message = assertThrows(IOException.class, () -> ServersPart.requireRecentEtcd("etcd Version: 3.4.23"))
                .getMessage();
        assertTrue(message.contains("3.4.23") && message.contains("--etcd"), message);
        assertThrows(IOException.class, () -> ServersPart.requireRecentEtcd("something else"));
    }
}
