package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Stores the newest checkpoint that a client has checked, so that the client can detect a forked or rolled-back
 * history. Losing the stored checkpoint silently disables that protection: the client then accepts whichever history
 * the server presents next. Use a separate store for each database.
 *
 * <p>Implementations must be thread-safe.
 */
public interface CheckpointStore {
    /**
     * Returns the stored checkpoint, or null if none has been stored yet.
     *
     * @throws IOException if the store cannot be read
     */
    @Nullable
    Checkpoint load() throws IOException;

    /**
     * Atomically replaces the stored checkpoint if it equals {@code expected} (compare-and-swap). The new checkpoint
     * must be durable when this method returns.
     *
     * @param expected the checkpoint that the caller compared {@code next} with; null if there was none
     * @return true if the checkpoint was replaced; false if another thread or process replaced it first
     */
    boolean replace(@Nullable Checkpoint expected, Checkpoint next) throws IOException;

    /**
     * Returns the store for the ledger of another shard; this store itself holds the checkpoint of shard 0. All stores
     * returned for the same ledger must share one checkpoint.
     *
     * @throws UnsupportedOperationException unless the implementation overrides this method
     */
    default CheckpointStore ofLedger(LedgerId ledger) {
        throw new UnsupportedOperationException("a cluster with shards has several checkpoints: implement ofLedger in "
                + getClass().getName());
    }

    /**
     * Returns a new store in memory. With it, each run of the application accepts its first checkpoint without
     * comparison.
     */
    static CheckpointStore inMemory() {
        return new MemoryCheckpointStore();
    }

    /**
     * Returns a store that keeps the checkpoint in a file, as the text of its signed note. The file is replaced
     * atomically and synced, so a crash leaves either the old note or the new one. Several clients and processes may
     * share it.
     *
     * <p>The store creates further files beside it: a lock file with the suffix {@code .lock} and, for each additional
     * shard, a file whose suffix is a dot and the shard's ledger id.
     *
     * @param file the file, which need not exist, although its directory must
     */
    static CheckpointStore inFile(Path file) {
        return new FileCheckpointStore(file);
    }
}
