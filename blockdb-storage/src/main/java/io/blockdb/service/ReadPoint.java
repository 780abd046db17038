package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import java.time.LocalDate;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Specifies the snapshot to read, and how to read it. Build one from {@link #NOW}, as in
 * {@code ReadPoint.NOW.time(micros).only(table, key)}.
 *
 * @param consistency the consistency level on a cluster member
 * @param maxLagMillis the maximum staleness of a {@link Consistency#BOUNDED} read
 * @param cut the newest visible block of each ledger; null to select by time, or to read the present
 * @param micros the time to read at, in microseconds since the Unix epoch; null if none is given. Together with a cut,
 *     it selects no blocks, and only sets the snapshot's time
 * @param keys the only keys that will be read; null if any key may be read
 * @param values receives the length in bytes of each large value before it is read, and can abort the read by throwing
 * @param sinceExpired whether expiry is evaluated at the snapshot's time instead of now
 * @param definitionsOnly whether only tables, constraints and legal holds will be listed
 */
public record ReadPoint(
        Consistency consistency,
        long maxLagMillis,
        @Nullable Cut cut,
        @Nullable Long micros,
        @Nullable Keys keys,
        IntConsumer values,
        boolean sinceExpired,
        boolean definitionsOnly) {
    /** A linearizable read of the current state, which sees every write acknowledged before the read. */
    public static final ReadPoint NOW =
            new ReadPoint(Consistency.LINEARIZABLE, 0, null, null, null, length -> {}, false, false);

    /** The keys to which a read is restricted, all in one table. */
    public record Keys(TableName table, List<byte[]> list) {}

    /** Returns a copy with another consistency level, and the maximum staleness for a bounded read. */
    public ReadPoint consistency(Consistency wanted, long lagMillis) {
        return new ReadPoint(wanted, lagMillis, cut, micros, keys, values, sinceExpired, definitionsOnly);
    }

    /**
     * Returns a copy that reads at the given block heights. If only one key is read, a cut with a single height refers
     * to that key's shard.
     */
    public ReadPoint cut(Cut heights) {
        return new ReadPoint(consistency, maxLagMillis, heights, null, keys, values, sinceExpired, definitionsOnly);
    }

    /**
     * Returns a copy that reads the state at a time, given in microseconds since the Unix epoch. Blocks with that
     * timestamp or an earlier one are visible.
     */
    public ReadPoint time(long time) {
        return new ReadPoint(consistency, maxLagMillis, null, time, keys, values, sinceExpired, definitionsOnly);
    }

    /**
     * Returns a copy that reads the state at a timestamp or, for a plain date, at the end of that day in UTC. Today's
     * date returns this read point unchanged.
     *
     * @throws IllegalArgumentException if the string is neither a timestamp nor a date
     */
    public ReadPoint time(String text, LocalDate today) {
        try {
            if (text.length() != "2026-06-30".length()) {
                return time(TimeText.parse(text));
            }
            return text.equals(today.toString()) ? this : time(TimeText.parse(text + "T23:59:59.999999Z"));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a time: write it like 2026-06-30 or 2026-06-30T23:59:59Z", e);
        }
    }

    /**
     * Returns a copy whose snapshot is valid only for one key. In a sharded database, only that key's shard is
     * contacted.
     */
    public ReadPoint only(TableName table, byte[] key) {
        return only(table, List.of(key));
    }

    /**
     * Returns a copy whose snapshot is valid only for the given keys. In a sharded database, only the shards of these
     * keys are contacted.
     */
    public ReadPoint only(TableName table, List<byte[]> wanted) {
        return new ReadPoint(
                consistency, maxLagMillis, cut, micros, new Keys(table, wanted), values, sinceExpired, definitionsOnly);
    }

    /**
     * Returns a copy whose snapshot is valid only for listing tables, constraints and legal holds. If a shard is
     * unavailable, the listing comes from shard 0 alone. It then has no table sizes, and may omit implicit tables,
     * which were never explicitly created.
     */
    public ReadPoint onlyDefinitions() {
        return new ReadPoint(consistency, maxLagMillis, cut, micros, keys, values, sinceExpired, true);
    }

    /**
     * Returns a copy that passes the length in bytes of each large value to {@code lengths} before reading the value,
     * so that the caller can reserve memory.
     */
    public ReadPoint announcing(IntConsumer lengths) {
        return new ReadPoint(consistency, maxLagMillis, cut, micros, keys, lengths, sinceExpired, definitionsOnly);
    }

    /**
     * Returns a copy that reads at the given block heights, and has {@code time} as its snapshot's time.
     *
     * @param time microseconds since the Unix epoch; null for the timestamp of the cut's newest block
     */
    public ReadPoint dated(Cut heights, @Nullable Long time) {
        return new ReadPoint(consistency, maxLagMillis, heights, time, keys, values, sinceExpired, definitionsOnly);
    }

    /**
     * Returns a copy that includes or omits the entries that have expired between the snapshot's time and now. This has
     * no effect on a read of the present.
     */
    public ReadPoint sinceExpired(boolean shown) {
        return new ReadPoint(
                consistency, maxLagMillis, cut, micros, keys, values, shown && !isPresent(), definitionsOnly);
    }

    /** Returns whether this reads the current state, that is, has neither a cut nor a time. */
    public boolean isPresent() {
        return cut == null && micros == null;
    }

    /** Returns whether this selects its snapshot by a time, without a cut. */
    public boolean isTime() {
        return cut == null && micros != null;
    }

    /** Returns the cut, the time or both in the syntax of the HTTP API; null for the present. */
    public @Nullable String text() {
        if (cut == null) {
            return micros == null ? null : TimeText.of(micros);
        }
        return micros == null ? cut.toString() : cut + "@" + micros;
    }

    /**
     * Returns the number with which a pagination cursor stores the time at which expiry is evaluated: 0 for the present
     * time, 1 for the timestamp of the cut's newest block, and otherwise the time itself, in microseconds since the
     * Unix epoch.
     */
    public long expiryCode() {
        return !sinceExpired ? 0 : micros == null ? 1 : Math.max(1, micros);
    }

    /** Returns a copy that resumes a paginated read, from the cut and the {@link #expiryCode} stored in its cursor. */
    public ReadPoint resumed(Cut heights, long expiryCode) {
        return dated(heights, expiryCode > 1 ? expiryCode : null).sinceExpired(expiryCode > 0);
    }
}
