package io.blockdb.cli.output;

import java.util.Locale;

/** Formats durations in a human-readable form. */
public final class DurationText {
    private DurationText() {}

    /** Formats a short duration in ns, µs, ms or s, usually with three significant digits. */
    public static String nanos(long nanos) {
        double number = nanos;
        String[] units = {"ns", "µs", "ms", "s"};
        int unit = 0;
        while (unit < units.length - 1 && number >= 1000) {
            number /= 1000;
            unit++;
        }
        String digits = unit == 0 || number >= 100 ? "%.0f" : number >= 10 ? "%.1f" : "%.2f";
        return String.format(Locale.ROOT, digits + " " + units[unit], number);
    }

    /** Formats a duration in whole milliseconds or, from one second upwards, in seconds with one decimal place. */
    public static String format(long micros) {
        return micros < 1_000_000 ? micros / 1000 + " ms" : String.format(Locale.ROOT, "%,.1f s", micros / 1_000_000.0);
    }
}
