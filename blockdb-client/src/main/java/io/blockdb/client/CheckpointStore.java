package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest trusted checkpoint. If the checkpoint is lost, nobody notices: a server may then present another
 * history, and the client accepts it as the first one it sees. Use one store for each database.
 *
 * <p>Threading: implementations may be called from any thread.
 */
public interface CheckpointStore {
    /**
     * The newest trusted checkpoint; null if there was none yet.
     *
     * @throws IOException if the store cannot be read
     */
    @Nullable
    Checkpoint load() throws IOException;

    /**
     * Replaces the checkpoint atomically if the stored one equals {@code expected}. The new checkpoint is durable when
     * the method returns.
     *
     * @param expected the checkpoint that the caller compared {@code next} with; null if there was none
     * @return whether it was replaced; false if somebody else replaced it in the meantime
     */
    boolean replace(@Nullable Checkpoint expected, Checkpoint next) throws IOException;

    /**
     * The store for another ledger of a cluster with shards. This store itself keeps the checkpoint of shard 0. All
     * stores that are returned for one ledger share their checkpoint.
     *
     * @throws UnsupportedOperationException unless the implementation overrides it
     */
    default CheckpointStore ofLedger(LedgerId ledger) {
        throw new UnsupportedOperationException("a cluster with shards has several checkpoints: implement ofLedger in "
                + getClass().getName());
    }

    /** A store that lasts as long as the program. The first checkpoint of each run is accepted without comparison. */
    static CheckpointStore inMemory() {
        return new MemoryCheckpointStore();
    }

    /**
     * A store in a file, which holds the signed note as text. The file is replaced as a whole and synced, so a crash
     * leaves the old note or the new one. Several clients and processes may share it. A lock file with the additional
     * ending {@code .lock} is created beside it. Each further shard has a file whose name ends with a dot and the id of
     * its ledger.
     *
     * @param file the file, which need not exist; its directory must
     */
    static CheckpointStore inFile(Path file) {
        return new FileCheckpointStore(file);
    }
}
