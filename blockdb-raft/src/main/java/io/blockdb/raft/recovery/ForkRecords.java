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
 * The replicas of this server that have met another history of their ledger. The records last over a restart, so that
 * such a server never looks like one that is only behind.
 *
 * <p>Threading: any thread.
 */
public final class ForkRecords {
    /** What an operator does about two histories. */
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

    /** Keeps the break that {@code cluster choose} records if it ends the fork. */
    public synchronized void prepare(Break choice) throws IOException {
        BreaksFile.add(new DiskFileSystem(), DataDirectory.raftIn(dataDirectory), choice);
    }

    public boolean has(int shard) {
        return forks.containsKey(shard);
    }

    /** The history of a replica goes on. */
    public synchronized void clear(int shard) throws IOException {
        if (forks.remove(shard) != null) {
            LedgerFork.delete(dataDirectory, shard);
            if (forks.isEmpty()) {
                BreaksFile.write(new DiskFileSystem(), DataDirectory.raftIn(dataDirectory), List.of());
            }
        }
    }

    /** Adds what this server alone holds to the reason why it does not serve. An empty reason stays empty. */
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
