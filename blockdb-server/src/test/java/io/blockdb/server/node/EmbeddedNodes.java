package io.blockdb.server.node;

import io.blockdb.db.Options;
import java.io.IOException;
import java.nio.file.Path;

/** Opens nodes for tests that do not need a whole server. */
public final class EmbeddedNodes {
    private EmbeddedNodes() {}

    /** Starts a node without a disk watermark, and waits until its database is open. */
    public static EmbeddedNode open(Path directory, Options options, String nodeId, String address) throws IOException {
        EmbeddedNode node = EmbeddedNode.start(directory, options, nodeId, address, 0, true);
        try {
            node.awaitOpen();
            return node;
        } catch (IOException | RuntimeException | Error e) {
            try (node) {
                throw e;
            }
        }
    }
}
