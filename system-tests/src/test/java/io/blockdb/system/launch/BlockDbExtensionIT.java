package io.blockdb.system.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.junit.BlockDbExtension;
import io.blockdb.client.junit.TestServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** The extension, as an application's tests use it. The build sets {@code BLOCKDB_HOME}. */
@Tag("full")
@ExtendWith(BlockDbExtension.class)
class BlockDbExtensionIT {
    private static final List<ProcessHandle> SERVERS = new ArrayList<>();

    @RepeatedTest(2)
    void eachTestHasAnEmptyServer(BlockDbClient client, TestServer server) {
        assertSame(client, server.client());
        assertEquals(Optional.empty(), client.get(Key.of("key")));
        client.put(Key.of("key"), server.url());
        ProcessHandle.current()
                .children()
                .filter(child -> child.info().commandLine().orElse("").endsWith("--port=0 --stop-at-eof"))
                .forEach(SERVERS::add);
    }

    @AfterAll
    static void eachServerHasEndedWithItsTest() {
        assertEquals(2, SERVERS.size());
        assertTrue(SERVERS.stream().noneMatch(ProcessHandle::isAlive));
    }
}
