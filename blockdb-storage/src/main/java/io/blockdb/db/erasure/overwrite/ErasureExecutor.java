package io.blockdb.db.erasure.overwrite;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
 * <p>Threading: the maintenance thread.
 */
public final class ErasureExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ErasureExecutor.class);

    private final Ledger ledger;
    private final ErasureQueue queue;

    public ErasureExecutor(Ledger ledger, ErasureQueue queue) {
        this.ledger = ledger;
        this.queue = queue;
    }

    /**
     * Carries out some due erasures. Returns the end of the entries that are synced for it, or -1 if nothing is due.
     */
    public long step() throws IOException {
        List<Long> due = queue.isGathering() ? List.of() : queue.due(ErasureQueue.STEP_MAX);
        // This thread also flushes, so it does not wait while a segment is thinned.
        if (due.isEmpty() || !queue.overwriteLock().tryLock()) {
            return -1;
        }
        try {
            return overwrite(due);
        } finally {
            queue.overwriteLock().unlock();
        }
    }

    private long overwrite(List<Long> due) throws IOException {
        ledger.recordHead();
        Map<Long, Long> targets = readTargets(due);
        queue.eraseDerived(targets.values());
        Map<Long, CorruptionException> notFound = ledger.eraseValues(new TreeSet<>(targets.values()));
        List<Long> done = new ArrayList<>();
        targets.forEach((erasure, erased) -> {
            CorruptionException reason = notFound.get(erased);
            if (reason == null) {
                done.add(erasure);
            } else {
                LOG.error("sequence {} cannot be erased as sequence {} says: {}", erased, erasure, reason.getMessage());
                queue.markUnresolvable(erasure, reason);
            }
        });
        queue.markCompleted(done);
        return due.get(due.size() - 1) + 1;
    }

    /** Maps each erasure to the sequence of the value that it erases. One in a damaged block stays pending. */
    private Map<Long, Long> readTargets(List<Long> erasures) throws IOException {
        Map<Long, Long> targets = new TreeMap<>();
        LedgerBlock block = null;
        for (long erasure : erasures) {
            try {
                if (block == null || !block.holds(erasure)) {
                    block = ledger.bodyOfSequence(erasure);
                }
                byte[] key = block.leaf((int) (erasure - block.header().firstSequence()))
                        .key();
                targets.put(erasure, SystemTables.erasedSequence(key, 0, key.length));
            } catch (CorruptionException damage) {
                LOG.error("the erasure at sequence {} cannot be read: {}", erasure, damage.getMessage());
                queue.markUnresolvable(erasure, damage);
            }
        }
        return targets;
    }
}
