package io.blockdb.raft.recovery;

import io.blockdb.db.LedgerFork;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.DiskFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks which replicas of this server have been found to fork from another history of their ledger. The records are
 * persistent, so that a forked server is never mistaken for one that is merely behind.
 *
 * <p>Threading: thread-safe.
 */
public final class ForkRecords {
    /** The advice to the operator that ends each message about a fork. */
    public static final String ADVICE = "Keep its data directory, which may have the only copy of acknowledged writes:"
            + " 'blockdb-cli cluster compare' lists them, and 'cluster choose' decides which history goes on";

    private final Path dataDirectory;
    private final Map<Integer, LedgerFork> forks = new ConcurrentHashMap<>();

    public ForkRecords(Path dataDirectory, int shards) throws IOException {
        this.dataDirectory = dataDirectory;
        for (int shard = 0; shard < shards; shard++) {
            LedgerFork fork = LedgerFork.read(dataDirectory, shard);
            if (fork != null) {
                forks.put(shard, fork);
            }
        }
    }

    public synchronized void record(int shard, LedgerFork fork) throws IOException {
        if (!fork.equals(forks.put(shard, fork))) {
            fork.write(dataDirectory, shard);
        }
    }

    /** Saves, in {@code raft/}, the recording gap that {@code cluster choose} will record if it resolves the fork. */
    public synchronized void prepare(Break choice) throws IOException {
        BreaksFile.add(new DiskFileSystem(), DataDirectory.raftIn(dataDirectory), choice);
    }

    public boolean has(int shard) {
        return forks.containsKey(shard);
    }

    /**
     * Deletes a shard's fork record, because the local history continues. Deleting the last record also discards the
     * prepared recording gaps.
     */
    public synchronized void clear(int shard) throws IOException {
        if (forks.remove(shard) != null) {
            LedgerFork.delete(dataDirectory, shard);
            if (forks.isEmpty()) {
                BreaksFile.write(new DiskFileSystem(), DataDirectory.raftIn(dataDirectory), List.of());
            }
        }
    }

    /**
     * Extends a reason for not serving with the number of entries that only this server's side of the fork has. Returns
     * the reason unchanged if it is empty, or there are no such entries.
     */
    public String explain(String reason) {
        long entries = reason.isEmpty()
                ? 0
                : forks.values().stream().mapToLong(LedgerFork::ownEntries).sum();
        if (entries == 0) {
            return reason;
        }
        return reason.replace(". " + ADVICE, "") + ". This server holds " + entries
                + (entries == 1 ? " entry" : " entries") + " that the other history lacks. " + ADVICE;
    }
}
