package io.blockdb.base;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Converts between BlockDB's timestamps, which are microseconds since the Unix epoch, and RFC 3339 strings or
 * {@link Instant}s.
 */
public final class TimeText {
    private static final long MICROS = 1_000_000;

    private TimeText() {}

    /**
     * Parses a timestamp such as {@code 2026-06-30T23:59:59Z} or {@code 2026-06-30T23:59:59.5+01:00} to microseconds
     * since the Unix epoch.
     *
     * @throws IllegalArgumentException if the string is not a date and time with a UTC offset
     */
    public static long parse(String text) {
        try {
            OffsetDateTime time = OffsetDateTime.parse(text);
            return Math.addExact(Math.multiplyExact(time.toEpochSecond(), MICROS), time.getNano() / 1000);
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a time: write it like 2026-06-30T23:59:59Z or 2026-06-30T23:59:59+01:00", e);
        }
    }

    /** Formats microseconds since the Unix epoch in UTC, such as {@code 2026-06-30T23:59:59Z}. */
    public static String of(long micros) {
        int nanos = (int) Math.floorMod(micros, MICROS) * 1000;
        return DateTimeFormatter.ISO_INSTANT.format(
                LocalDateTime.ofEpochSecond(Math.floorDiv(micros, MICROS), nanos, ZoneOffset.UTC)
                        .atOffset(ZoneOffset.UTC));
    }

    /** Converts microseconds since the Unix epoch to an {@link Instant}. */
    public static Instant instant(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }

    /**
     * Converts an expiry time in microseconds since the Unix epoch to an {@link Instant}. Returns empty for 0, which
     * means no expiry.
     */
    public static Optional<Instant> expiry(long micros) {
        return micros == 0 ? Optional.empty() : Optional.of(instant(micros));
    }
}
