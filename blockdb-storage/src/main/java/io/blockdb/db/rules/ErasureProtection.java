package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RetentionRule;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What protects the values of a table from erasure at one point of the ledger. Apply, verify and the background erasure
 * all ask it.
 *
 * @param holds those that stand; holds of other tables may be among them
 */
public record ErasureProtection(TableName table, RetentionRule rule, Collection<HoldsTable.Entry> holds) {
    /** When a value that was written at a time has an age. Times are in microseconds since the Unix epoch. */
    public static long reaches(long written, Duration age) {
        return written + TimeUnit.SECONDS.toMicros(age.toSeconds());
    }

    /** Why a value cannot be erased at the time {@code now}, or null if it can. */
    public @Nullable String blockingReason(byte[] key, long written, long now) {
        for (HoldsTable.Entry hold : holds) {
            if (hold.covers(table, key)) {
                return "hold '" + hold.name() + "' covers its key";
            }
        }
        long free = reaches(written, rule.keep());
        return rule.keep().isZero() || now >= free
                ? null
                : "table '" + table + "' keeps its values for " + RetentionRule.text(rule.keep()) + ", this one until "
                        + TimeText.of(free);
    }

    /** The refusal of an erasure, for an {@link #blockingReason}. */
    public static RefusedException refusal(int operation, long sequence, String obstacle) {
        return new RefusedException(
                RefusedException.Reason.RETAINED,
                List.of(operation),
                "the value at sequence " + sequence + " cannot be erased: " + obstacle);
    }
}
