package io.blockdb.service;

import org.jspecify.annotations.Nullable;

/**
 * An end of a period, fixed so that all pages of its changes agree.
 *
 * @param cut the newest blocks
 * @param time decides what has expired, in microseconds since the Unix epoch
 */
public record DatedCut(Cut cut, long time) {
    /** Parses what {@link #toString} has returned; null if the text is not that of so many shards. */
    public static @Nullable DatedCut parse(String text, int shards) {
        String[] parts = text.split("@", -1);
        Cut cut = Cut.parse(parts[0], shards);
        return cut != null && parts.length == 2 && parts[1].matches("[0-9]{1,18}")
                ? new DatedCut(cut, Long.parseLong(parts[1]))
                : null;
    }

    /** This moment, with the other properties of a point. */
    public ReadPoint in(ReadPoint point) {
        return point.dated(cut, time);
    }

    /** Such as {@code 12.40.7@1795276496125697}. */
    @Override
    public String toString() {
        return cut + "@" + time;
    }
}
