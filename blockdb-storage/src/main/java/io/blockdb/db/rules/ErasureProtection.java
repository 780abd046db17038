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
 * The retention rule and legal holds that protect a table's values from erasure at one point in the ledger. Batch
 * validation, {@code verify} and background erasure all use it.
 *
 * @param holds the active legal holds, which may include holds on other tables
 */
public record ErasureProtection(TableName table, RetentionRule rule, Collection<HoldsTable.Entry> holds) {
    /**
     * Returns the time at which a value written at {@code written} reaches the given age. Both times are in
     * microseconds since the Unix epoch.
     */
    public static long reaches(long written, Duration age) {
        return written + TimeUnit.SECONDS.toMicros(age.toSeconds());
    }

    /**
     * Returns why a value must not be erased at the time {@code now}, or null if it may be. {@code written} is the
     * timestamp of the value's block, and both are in microseconds since the epoch.
     */
    public @Nullable String blockingReason(byte[] key, long written, long now) {
        for (HoldsTable.Entry hold : holds) {
            if (hold.covers(table, key)) {
                return "hold '" + hold.name() + "' covers its key";
            }
        }
        long keptUntil = reaches(written, rule.keep());
        return rule.keep().isZero() || now >= keptUntil
                ? null
                : "table '" + table + "' keeps its values for " + RetentionRule.text(rule.keep()) + ", this one until "
                        + TimeText.of(keptUntil);
    }

    /**
     * Returns the exception that rejects the erasure of a protected value.
     *
     * @param operation the index of the erase operation in its batch
     * @param reason the result of {@link #blockingReason}
     */
    public static RefusedException refusal(int operation, long sequence, String reason) {
        return new RefusedException(
                RefusedException.Reason.RETAINED,
                List.of(operation),
                "the value at sequence " + sequence + " cannot be erased: " + reason);
    }
}
