package io.blockdb.db.erasure.overwrite;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Physically erases values: overwrites them and their salts in the ledger, once their entries in {@code _erasures} are
 * durable. Each call of {@link #step} does this:
 * <ol>
 *   <li>Sync the ledger, and record its end in {@code ledger/HEAD}. Otherwise recovery could mistake a half-overwritten
 *       value for a torn write.
 *   <li>Remove the values' entries from the secondary indexes. This must precede overwriting, because the values are
 *       needed to find those entries. It must follow the sync, or a crash could undo the erasure and leave a live value
 *       unindexed.
 *   <li>Overwrite the values, and sync.
 *   <li>The caller records the progress in the manifest. Until it has, the next open repeats all of this.
 * </ol>
 *
 * <p>One call takes all due erasures, up to {@link ErasureQueue#STEP_MAX}, so the batch size grows with the backlog.
 *
 * <p>Threading: confined to the index maintenance thread, or to the closing thread once that has stopped.
 */
public final class ErasureExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ErasureExecutor.class);

    /**
     * The maximum number of values that are overwritten before a sync. Writers cannot sync the ledger during that sync.
     */
    private static final int SYNCED_TOGETHER_MAX = 1000;

    /** A placeholder for the sequence of an erased value, if the erasure's own entry cannot be read. */
    private static final long UNREADABLE = Long.MIN_VALUE;

    private final Ledger ledger;
    private final ErasureQueue queue;
    private final ErasureQueue.Pause pause;

    public ErasureExecutor(Ledger ledger, ErasureQueue queue, ErasureQueue.Pause pause) {
        this.ledger = ledger;
        this.queue = queue;
        this.pause = pause;
    }

    /**
     * Physically erases the values of the due erasures. Returns an entry count up to which the ledger is synced and all
     * erasures have been queued, or -1 if nothing was done.
     */
    public long step() throws IOException {
        // This thread also flushes memtables, so it must not block while space reclamation holds the lock.
        if (queue.isGathering()
                || queue.due(1).length == 0
                || !queue.overwriteLock().tryLock()) {
            return -1;
        }
        try {
            long[] due = queue.due(ErasureQueue.STEP_MAX);
            long visible = queue.visible();
            assert due.length == 0 || due[due.length - 1] < visible
                    : "the erasure " + due[due.length - 1] + " is not among the " + visible + " visible entries";
            ledger.recordHead();
            erasePhysically(due, visible);
            return visible;
        } finally {
            queue.overwriteLock().unlock();
        }
    }

    private void erasePhysically(long[] erasures, long entries) throws IOException {
        long[] targets = readTargets(erasures);
        // In ledger order, each block is read once, even if the erasures of several tables are interleaved.
        long[] sorted = Arrays.stream(targets)
                .filter(target -> target != UNREADABLE)
                .sorted()
                .toArray();
        queue.eraseDerived(
                Arrays.stream(sorted)
                        .filter(target -> target >= 0 && target < entries)
                        .toArray(),
                pause);
        Map<Long, CorruptionException> notFound = overwrite(sorted);
        for (int i = 0; i < erasures.length; i++) {
            CorruptionException reason = notFound.get(targets[i]);
            if (reason != null) {
                LOG.error(
                        "sequence {} cannot be erased as sequence {} says: {}",
                        targets[i],
                        erasures[i],
                        reason.getMessage());
                queue.markUnresolvable(erasures[i], reason);
            }
        }
        queue.markCompleted(erasures);
    }

    /**
     * Overwrites the values with these ascending sequences, in chunks. Returns those that could not be located, each
     * with the reason.
     */
    private Map<Long, CorruptionException> overwrite(long[] sequences) throws IOException {
        Map<Long, CorruptionException> notFound = new HashMap<>();
        for (int from = 0; from < sequences.length; from += SYNCED_TOGETHER_MAX) {
            NavigableSet<Long> piece = new TreeSet<>();
            Arrays.stream(sequences, from, Math.min(sequences.length, from + SYNCED_TOGETHER_MAX))
                    .forEach(piece::add);
            notFound.putAll(ledger.eraseValues(piece));
            pause.run();
        }
        return notFound;
    }

    /**
     * Returns the sequence of the value that each erasure erases. An erasure in a corrupt block gets
     * {@link #UNREADABLE}, and stays pending.
     */
    private long[] readTargets(long[] erasures) throws IOException {
        long[] targets = new long[erasures.length];
        LedgerBlock block = null;
        for (int i = 0; i < erasures.length; i++) {
            long erasure = erasures[i];
            try {
                if (block == null || !block.holds(erasure)) {
                    pause.run();
                    block = ledger.bodyOfSequence(erasure);
                }
                byte[] key = block.leaf((int) (erasure - block.header().firstSequence()))
                        .key();
                targets[i] = SystemTables.erasedSequence(key, 0, key.length);
            } catch (CorruptionException corruption) {
                LOG.error("the erasure at sequence {} cannot be read: {}", erasure, corruption.getMessage());
                queue.markUnresolvable(erasure, corruption);
                targets[i] = UNREADABLE;
            }
        }
        return targets;
    }
}
