package io.blockdb.text;

import java.util.Locale;

/** Formats sizes for people: bytes, or a number with KB, MB, GB or TB, each 1,024 times the one before. */
public final class Sizes {
    private static final String[] UNITS = {"B", "KB", "MB", "GB", "TB"};

    private Sizes() {}

    /**
     * The size in the largest unit in which it is at least 1: without decimals if it is an exact multiple, else with
     * one decimal.
     */
    public static String format(long bytes) {
        int unit = 0;
        while (unit < UNITS.length - 1 && bytes >= 1L << (10 * (unit + 1))) {
            unit++;
        }
        if ((bytes & ((1L << (10 * unit)) - 1)) == 0) {
            return (bytes >> (10 * unit)) + " " + UNITS[unit];
        }
        return String.format(Locale.ROOT, "%.1f %s", (double) bytes / (1L << (10 * unit)), UNITS[unit]);
    }
}
