package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Stores the trusted checkpoint in memory, so it is lost when the process ends. Thread-safe. */
final class MemoryCheckpointStore implements CheckpointStore {
    private final Map<LedgerId, CheckpointStore> others = new ConcurrentHashMap<>();
    private @Nullable Checkpoint newest;

    @Override
    public CheckpointStore ofLedger(LedgerId ledger) {
        return others.computeIfAbsent(ledger, unused -> new MemoryCheckpointStore());
    }

    @Override
    public synchronized @Nullable Checkpoint load() {
        return newest;
    }

    @Override
    public synchronized boolean replace(@Nullable Checkpoint expected, Checkpoint next) {
        if (!Objects.equals(newest, expected)) {
            return false;
        }
        newest = next;
        return true;
    }
}
