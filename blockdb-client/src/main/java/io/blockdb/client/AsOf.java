package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.base.TimeText;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The point in time at which a read sees the database: the present, a timestamp, or block heights.
 *
 * @param heights the height of the last visible block, inclusive: one for each shard, or one for the ledger of the key
 *     that is read. Empty for a timestamp or the present
 * @param time the timestamp to read at; null for heights or the present
 * @param sinceExpired whether to include entries that were live at this point in time but have expired since. In a
 *     verified or proved read, this requires a timestamp
 */
public record AsOf(List<Long> heights, @Nullable Instant time, boolean sinceExpired) {
    /** The current state of the database. */
    public static final AsOf NOW = new AsOf(List.of(), null);

    /**
     * Validates the point in time, and copies the heights.
     *
     * @throws IllegalArgumentException if both heights and a time are given, or a height is negative
     */
    public AsOf {
        heights = List.copyOf(heights);
        if (time != null && !heights.isEmpty()) {
            throw new IllegalArgumentException("a point in time has either heights or a timestamp, not both");
        }
        if (heights.stream().anyMatch(height -> height < 0)) {
            throw new IllegalArgumentException("the height of a block is at least 0, not " + heights);
        }
    }

    /** Creates a point in time whose reads omit the entries that have expired since. */
    public AsOf(List<Long> heights, @Nullable Instant time) {
        this(heights, time, false);
    }

    /**
     * Returns a copy whose reads also include the entries that were live at this point in time but have expired since.
     * Has no effect on {@link #NOW}.
     */
    public AsOf withSinceExpired() {
        return new AsOf(heights, time, !equals(NOW));
    }

    /**
     * Returns the time at which a verified or proved read evaluates expiry: {@link #time} if {@link #sinceExpired} is
     * set, and otherwise {@code now}.
     *
     * @throws IllegalArgumentException if {@link #sinceExpired} is set without a time
     * @hidden
     */
    @Internal
    public Instant expiryTime(Instant now) {
        if (sinceExpired && time == null) {
            throw new IllegalArgumentException(
                    "a verified read shows what has expired since only at a time or a date, not at the height " + this);
        }
        return sinceExpired && time != null ? time : now;
    }

    /**
     * Converts this point in time to the service layer's {@link ReadPoint}.
     *
     * @hidden
     */
    @Internal
    public ReadPoint point() {
        ReadPoint point = time != null
                ? ReadPoint.NOW.time(TimeText.parse(time.toString()))
                : heights.isEmpty() ? ReadPoint.NOW : ReadPoint.NOW.cut(new Cut(heights));
        return point.sinceExpired(sinceExpired);
    }

    /** Returns the point in time just after the block with the given height. */
    public static AsOf height(long height) {
        return new AsOf(List.of(height), null);
    }

    /**
     * Returns the point in time of a cross-shard snapshot.
     *
     * @param cut the {@link Page#cut} of an earlier result: one height for each shard, separated by dots, such as
     *     {@code 12.40.7}
     * @throws IllegalArgumentException if the string does not have that form
     */
    public static AsOf cut(String cut) {
        if (!cut.matches("[0-9]{1,16}(\\.[0-9]{1,16}){0,63}")) {
            throw new IllegalArgumentException(
                    "a cross-shard snapshot (cut) consists of heights separated by dots, not '" + cut + "'");
        }
        return new AsOf(Arrays.stream(cut.split("\\.", -1)).map(Long::valueOf).toList(), null);
    }

    /**
     * Returns the point in time of a past timestamp. It is compared with the blocks' timestamps, which come from the
     * clock of the ledger's writer.
     */
    public static AsOf time(Instant time) {
        return new AsOf(List.of(), time);
    }

    /** Returns the timestamp, the heights separated by dots, or {@code now}. */
    @Override
    public String toString() {
        if (time != null) {
            return time.toString();
        }
        return heights.isEmpty() ? "now" : heights.stream().map(String::valueOf).collect(Collectors.joining("."));
    }
}
