package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.index.IndexValue;
import java.io.IOException;
import java.util.List;

/**
 * Evaluates the conditions of a batch (key unchanged, key absent, range unchanged) at the time of the proposal.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
final class ConditionRules {
    private final DecisionView view;
    private final long now;

    /**
     * Creates the evaluator for one proposal.
     *
     * @param now the time of the proposal, in microseconds since the epoch, which determines what has expired
     */
    ConditionRules(DecisionView view, long now) {
        this.view = view;
        this.now = now;
    }

    /**
     * Checks all conditions of one batch.
     *
     * @throws ConflictException if a condition does not hold
     * @throws RefusedException if a condition refers to a system table, other than to check permissions, or if the
     *     ranges contain too many keys
     */
    void check(Batch batch) throws IOException {
        boolean currentSemantics = !batch.hasFormerRules();
        int keysLeft = Batch.CONDITIONS_MAX;
        for (Condition condition : batch.conditions()) {
            if (condition.table().isSystem() && !(currentSemantics && condition.isOnRights())) {
                throw new RefusedException(
                        Reason.INVALID,
                        List.of(),
                        "table '" + condition.table() + "' is BlockDB's own: a condition cannot name it");
            }
            if (condition instanceof Condition.Unchanged unchanged) {
                long sequence = newest(unchanged.table(), unchanged.key(), currentSemantics);
                if (sequence < 0 || sequence != unchanged.sequence()) {
                    throw new ConflictException(unchanged, unchanged.key(), sequence);
                }
            } else if (condition instanceof Condition.Absent absent) {
                long sequence = newest(absent.table(), absent.key(), currentSemantics);
                if (sequence >= 0) {
                    throw new ConflictException(absent, absent.key(), sequence);
                }
            } else if (condition instanceof Condition.RangeUnchanged range) {
                keysLeft -= checkRange(range, keysLeft, batch);
            }
        }
    }

    /**
     * Returns the sequence of a key's last change, or -1 if the key is absent, deleted or expired. If
     * {@code seesErasures} is true, the erasure of its value counts as a change.
     */
    private long newest(TableName table, byte[] key, boolean seesErasures) throws IOException {
        DecisionView.CurrentEntry entry = view.current(table, key);
        return entry == null ? -1 : lastChange(entry, seesErasures);
    }

    /**
     * Returns the sequence of the last change of a key, given its newest entry: that entry's own sequence or, with
     * {@code seesErasures}, that of its erasure. Returns -1 if the entry is a delete or has expired.
     */
    private long lastChange(DecisionView.CurrentEntry entry, boolean seesErasures) throws IOException {
        if (entry.hides(now)) {
            return -1;
        }
        return seesErasures ? Math.max(entry.sequence(), view.erasedBy(entry)) : entry.sequence();
    }

    /**
     * Checks that no key in a range has changed, including deleted and expired keys. Returns the number of keys that
     * count against the batch's limit.
     *
     * <p>The scan may skip keys that were already deleted or expired when the range was read. Replicas may skip
     * different keys, but still reach the same decision, because a skipped key neither conflicts nor counts.
     */
    private int checkRange(Condition.RangeUnchanged condition, int keysMax, Batch batch) throws IOException {
        boolean seesErasures = !batch.hasFormerRules();
        for (Planned planned : view.planned()) {
            if (planned.table().equals(condition.table()) && condition.range().contains(planned.key())) {
                throw new ConflictException(
                        condition, planned.key(), newest(condition.table(), planned.key(), seesErasures));
            }
        }
        int keys = 0;
        try (RangeWalk walk = view.walk(condition, Math.min(now, condition.timeMicros()))) {
            while (walk.next()) {
                IndexValue value = walk.value();
                long changed = lastChange(new DecisionView.CurrentEntry(walk.sequence(), null, value), seesErasures);
                if (Math.max(walk.sequence(), changed) >= condition.entries()
                        || value.hides(now) != value.hides(condition.timeMicros())) {
                    throw new ConflictException(condition, walk.key(), changed);
                }
                if (value.hides(now) && !batch.countsDeletedKeys()) {
                    walk.skipDead();
                } else if (++keys > keysMax) {
                    throw tooManyKeys(batch);
                }
            }
        }
        return keys;
    }

    private static RefusedException tooManyKeys(Batch batch) {
        return new RefusedException(
                Reason.INVALID,
                List.of(),
                "the ranges that the batch depends on have more than " + Batch.CONDITIONS_MAX + " keys"
                        + (batch.countsDeletedKeys()
                                ? ", deleted ones included; read smaller ranges, or upgrade all members of the cluster:"
                                        + " then deleted keys do not count"
                                : "; read smaller ranges"));
    }
}
