package io.blockdb.base;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Times as text (RFC 3339) and as microseconds since the Unix epoch. */
public final class TimeText {
    private static final long MICROS = 1_000_000;

    private TimeText() {}

    /**
     * The microseconds of a time such as {@code 2026-06-30T23:59:59Z} or {@code 2026-06-30T23:59:59.5+01:00}.
     *
     * @throws IllegalArgumentException if the text is not a date and a time with its zone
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

    /** A time in UTC, such as {@code 2026-06-30T23:59:59Z}. */
    public static String of(long micros) {
        int nanos = (int) Math.floorMod(micros, MICROS) * 1000;
        return DateTimeFormatter.ISO_INSTANT.format(
                LocalDateTime.ofEpochSecond(Math.floorDiv(micros, MICROS), nanos, ZoneOffset.UTC)
                        .atOffset(ZoneOffset.UTC));
    }

    /** The time of so many microseconds since the Unix epoch. */
    public static Instant instant(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }

    /** As {@link #instant}, for a time of expiry. It is empty for 0, which means never. */
    public static Optional<Instant> expiry(long micros) {
        return micros == 0 ? Optional.empty() : Optional.of(instant(micros));
    }
}
