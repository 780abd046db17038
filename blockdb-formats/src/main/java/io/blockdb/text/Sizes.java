package io.blockdb.text;

import java.util.Locale;

/** Formats sizes for human readers, in B, KB, MB, GB or TB. The units are powers of 1,024. */
public final class Sizes {
    private static final String[] UNITS = {"B", "KB", "MB", "GB", "TB"};

    private Sizes() {}

    /**
     * Formats a size in the largest unit that does not exceed it. An exact multiple has no decimal place, and any other
     * size has one.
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
