package io.blockdb.service;

import org.jspecify.annotations.Nullable;

/**
 * A cross-shard snapshot together with a time. It pins the start or end of a period, so that all pages of a result use
 * the same bounds.
 *
 * @param cut the newest visible block of each ledger
 * @param time the time against which expiry is evaluated, in microseconds since the Unix epoch
 */
public record DatedCut(Cut cut, long time) {
    /**
     * Parses the output of {@link #toString}. Returns null if the string is malformed or does not have exactly
     * {@code shards} heights.
     */
    public static @Nullable DatedCut parse(String text, int shards) {
        String[] parts = text.split("@", -1);
        Cut cut = Cut.parse(parts[0], shards);
        return cut != null && parts.length == 2 && parts[1].matches("[0-9]{1,18}")
                ? new DatedCut(cut, Long.parseLong(parts[1]))
                : null;
    }

    /** Returns a copy of {@code point} that reads at this cut and time. */
    public ReadPoint in(ReadPoint point) {
        return point.dated(cut, time);
    }

    /** Returns the cut and the time in microseconds, such as {@code 12.40.7@1795276496125697}. */
    @Override
    public String toString() {
        return cut + "@" + time;
    }
}
