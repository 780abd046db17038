package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import java.time.LocalDate;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Which moment to read, such as {@code ReadPoint.NOW.time(micros).only(table, key)}.
 *
 * @param consistency how current the member of a cluster must be
 * @param maxLagMillis how old the answer to a {@link Consistency#BOUNDED} read may be
 * @param cut the newest blocks to see, or null
 * @param micros the time to see, in microseconds since the Unix epoch, or null. Beside a cut, it only dates that cut
 * @param keys the only keys that will be read, or null
 * @param values receives the length of a large value before the value is read. An exception ends the read
 * @param sinceExpired whether expiry is judged at that moment instead of now
 * @param definitionsOnly whether only tables, rules and holds will be listed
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
    /** The present, with every write that was acknowledged before. */
    public static final ReadPoint NOW =
            new ReadPoint(Consistency.LINEARIZABLE, 0, null, null, null, length -> {}, false, false);

    /**
     * Some keys of one table.
     *
     * @param table the table
     * @param list the keys
     */
    public record Keys(TableName table, List<byte[]> list) {}

    /** The same moment with another consistency. */
    public ReadPoint consistency(Consistency wanted, long lagMillis) {
        return new ReadPoint(wanted, lagMillis, cut, micros, keys, values, sinceExpired, definitionsOnly);
    }

    /** The moment of a cut. If only one key is read, a cut of one height means the ledger of that key. */
    public ReadPoint cut(Cut heights) {
        return new ReadPoint(consistency, maxLagMillis, heights, null, keys, values, sinceExpired, definitionsOnly);
    }

    /** The moment after the last blocks that are not later than a time. */
    public ReadPoint time(long time) {
        return new ReadPoint(consistency, maxLagMillis, null, time, keys, values, sinceExpired, definitionsOnly);
    }

    /**
     * The moment of a time, or of the end of a date in UTC. That of today is the present.
     *
     * @throws IllegalArgumentException if the text is neither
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

    /** A moment that is valid only for one key. With shards, only the shard of that key is asked. */
    public ReadPoint only(TableName table, byte[] key) {
        return only(table, List.of(key));
    }

    /** A moment that is valid only for some keys. With shards, only the shards of these keys are asked. */
    public ReadPoint only(TableName table, List<byte[]> wanted) {
        return new ReadPoint(
                consistency, maxLagMillis, cut, micros, new Keys(table, wanted), values, sinceExpired, definitionsOnly);
    }

    /**
     * A moment that is valid only for listing tables, rules and holds. While a shard is away, shard 0 answers alone. It
     * knows no sizes, and may lack tables that were never created.
     */
    public ReadPoint onlyDefinitions() {
        return new ReadPoint(consistency, maxLagMillis, cut, micros, keys, values, sinceExpired, true);
    }

    /** The same moment, for a caller that counts its memory. */
    public ReadPoint announcing(IntConsumer lengths) {
        return new ReadPoint(consistency, maxLagMillis, cut, micros, keys, lengths, sinceExpired, definitionsOnly);
    }

    /** The moment of a cut, which stands for a time. With null that is the time of its newest block. */
    public ReadPoint dated(Cut heights, @Nullable Long time) {
        return new ReadPoint(consistency, maxLagMillis, heights, time, keys, values, sinceExpired, definitionsOnly);
    }

    /** The same moment, with or without the entries that have expired since. The present has none. */
    public ReadPoint sinceExpired(boolean shown) {
        return new ReadPoint(
                consistency, maxLagMillis, cut, micros, keys, values, shown && !isPresent(), definitionsOnly);
    }

    /** Whether it names neither a cut nor a time. */
    public boolean isPresent() {
        return cut == null && micros == null;
    }

    /** Whether it names only a time. */
    public boolean isTime() {
        return cut == null && micros != null;
    }

    /** The moment as the HTTP interface takes it; null for the present. */
    public @Nullable String text() {
        if (cut == null) {
            return micros == null ? null : TimeText.of(micros);
        }
        return micros == null ? cut.toString() : cut + "@" + micros;
    }

    /**
     * When expiry is judged, as a number for a cursor: 0 for the present, 1 for the time of the cut, or else the time.
     */
    public long expiryCode() {
        return !sinceExpired ? 0 : micros == null ? 1 : Math.max(1, micros);
    }

    /** The moment of a cursor that has a cut and an {@link #expiryCode}. */
    public ReadPoint resumed(Cut heights, long expiryCode) {
        return dated(heights, expiryCode > 1 ? expiryCode : null).sinceExpired(expiryCode > 0);
    }
}
