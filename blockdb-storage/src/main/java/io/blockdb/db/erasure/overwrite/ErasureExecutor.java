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
 * Carries out erasures: overwrites values and salts in the ledger after the entries of {@code _erasures} are on disk.
 *
 * <ol>
 * <li>Sync the ledger and record its end beside it. Otherwise recovery could mistake a half overwritten value for a
 *   torn write.
 * <li>Remove what indexes of fields have of the values. Afterwards nobody could tell where that is. Before the sync,
 *   a crash could undo the erasure and leave an index without a value that still counts.
 * <li>Overwrite the values and sync.
 * <li>The caller records this in the manifest. Until then, the next open repeats all steps.
 * </ol>
 *
 * <p>A step takes all erasures that are due, up to {@link ErasureQueue#STEP_MAX}. So steps grow with the backlog.
 *
 * <p>Threading: the maintenance thread.
 */
public final class ErasureExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ErasureExecutor.class);

    /** The most values that are overwritten with one sync. Writers cannot sync the ledger meanwhile. */
    private static final int SYNCED_TOGETHER_MAX = 1000;

    /** In place of the sequence of an erased value, if its erasure cannot be read. */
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
     * Carries out some due erasures. Returns a number of entries that are synced and whose erasures the queue knows, or
     * -1 if nothing is due.
     */
    public long step() throws IOException {
        // This thread also flushes, so it does not wait while a segment is thinned.
        if (queue.isGathering()
                || queue.due(1).length == 0
                || !queue.overwriteLock().tryLock()) {
            return -1;
        }
        try {
            long[] due = queue.due(ErasureQueue.STEP_MAX);
            long visible = queue.visible();
            ledger.recordHead();
            carryOut(due, visible);
            return visible;
        } finally {
            queue.overwriteLock().unlock();
        }
    }

    private void carryOut(long[] erasures, long entries) throws IOException {
        long[] targets = readTargets(erasures);
        // In this order each block is read once, also if the erasures of several tables take turns.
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

    /** As {@link Ledger#eraseValues}, in pieces. */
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

    /** For each erasure, the sequence of the value that it erases. One in a damaged block stays pending. */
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
            } catch (CorruptionException damage) {
                LOG.error("the erasure at sequence {} cannot be read: {}", erasure, damage.getMessage());
                queue.markUnresolvable(erasure, damage);
                targets[i] = UNREADABLE;
            }
        }
        return targets;
    }
}
