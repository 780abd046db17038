package io.blockdb.settings;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses and formats the sizes and durations in setting values. */
final class Quantities {
    private static final Pattern NUMBER_AND_UNIT = Pattern.compile("([0-9]{1,18})\\s*([A-Za-z]*)");
    private static final String[] SIZE_UNITS = {"B", "KB", "MB", "GB", "TB"};
    private static final Map<String, Duration> TIME_UNITS = timeUnits();

    private Quantities() {}

    private static Map<String, Duration> timeUnits() {
        Map<String, Duration> units = new LinkedHashMap<>(); // largest unit first
        units.put("d", Duration.ofDays(1));
        units.put("h", Duration.ofHours(1));
        units.put("m", Duration.ofMinutes(1));
        units.put("s", Duration.ofSeconds(1));
        units.put("ms", Duration.ofMillis(1));
        return units;
    }

    /**
     * Parses a size such as {@code 65536}, {@code 64KB} or {@code 64 mb} into bytes. Units are powers of 1,024. Returns
     * empty if the text is invalid.
     */
    static Optional<Long> bytes(String written) {
        Matcher matcher = NUMBER_AND_UNIT.matcher(written.strip());
        if (!matcher.matches()) {
            return Optional.empty();
        }
        long number = Long.parseLong(matcher.group(1));
        String unit = matcher.group(2).toUpperCase(Locale.ROOT);
        for (int i = 0; i < SIZE_UNITS.length; i++) {
            if (unit.equals(SIZE_UNITS[i]) || (unit.isEmpty() && i == 0)) {
                return number <= Long.MAX_VALUE >> (10 * i) ? Optional.of(number << (10 * i)) : Optional.empty();
            }
        }
        return Optional.empty();
    }

    /** Formats a size exactly, in the largest unit that divides it, such as {@code 64MB}. */
    static String bytesText(long bytes) {
        int unit = 0;
        while (bytes > 0 && unit < SIZE_UNITS.length - 1 && (bytes & ((1L << (10 * (unit + 1))) - 1)) == 0) {
            unit++;
        }
        return (bytes >> (10 * unit)) + SIZE_UNITS[unit];
    }

    /**
     * Parses a duration such as {@code 30s}, {@code 500ms}, {@code 2h} or {@code 7d}. Returns empty if the text is
     * invalid.
     *
     * @param defaultUnit the unit of a number without one, or null if a unit is required
     */
    static Optional<Duration> time(String written, @Nullable Duration defaultUnit) {
        Matcher matcher = NUMBER_AND_UNIT.matcher(written.strip());
        if (!matcher.matches()) {
            return Optional.empty();
        }
        String name = matcher.group(2).toLowerCase(Locale.ROOT);
        Duration unit = name.isEmpty() ? defaultUnit : TIME_UNITS.get(name);
        long number = Long.parseLong(matcher.group(1));
        if (unit == null || number > Long.MAX_VALUE / unit.toNanos()) {
            return Optional.empty();
        }
        return Optional.of(unit.multipliedBy(number));
    }

    /** Formats a duration exactly, in the largest unit that divides it, such as {@code 90s}. */
    static String timeText(Duration time) {
        if (time.isZero()) {
            return "0s";
        }
        for (Map.Entry<String, Duration> unit : TIME_UNITS.entrySet()) {
            if (time.toNanos() % unit.getValue().toNanos() == 0) {
                return time.toNanos() / unit.getValue().toNanos() + unit.getKey();
            }
        }
        throw new IllegalArgumentException("finer than a millisecond: " + time);
    }

    /** Returns the plural name of a time unit, such as {@code seconds}. */
    static String unitName(Duration unit) {
        return switch ((int) unit.toMillis()) {
            case 1 -> "milliseconds";
            case 1000 -> "seconds";
            case 3_600_000 -> "hours";
            default -> throw new IllegalArgumentException("not a unit: " + unit);
        };
    }
}
