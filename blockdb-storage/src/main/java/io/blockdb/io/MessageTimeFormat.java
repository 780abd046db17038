package io.blockdb.io;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Formats timestamps and durations for log and error messages. */
public final class MessageTimeFormat {
    private static final long SECOND = 1_000_000;
    private static final long MINUTE = 60 * SECOND;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    private MessageTimeFormat() {}

    /**
     * Formats microseconds since the Unix epoch as a UTC time in whole seconds, such as {@code 2026-12-18T09:30:00Z}.
     */
    public static String instant(long micros) {
        return Instant.EPOCH
                .plus(micros, ChronoUnit.MICROS)
                .truncatedTo(ChronoUnit.SECONDS)
                .toString();
    }

    /**
     * Formats a duration in microseconds as a rounded number of one unit, without its sign, such as {@code 17 days} or
     * {@code 1 second}.
     */
    public static String length(long micros) {
        long length = Math.abs(micros);
        return length >= 2 * DAY
                ? count(length, DAY, "day")
                : length >= 2 * HOUR
                        ? count(length, HOUR, "hour")
                        : length >= 2 * MINUTE ? count(length, MINUTE, "minute") : count(length, SECOND, "second");
    }

    private static String count(long length, long unit, String name) {
        long count = Math.round((double) length / unit);
        return count + " " + name + (count == 1 ? "" : "s");
    }
}
