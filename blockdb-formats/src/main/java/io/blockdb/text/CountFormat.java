package io.blockdb.text;

import java.util.Locale;

/** Formats counts for human readers. */
public final class CountFormat {
    private CountFormat() {}

    /** Formats a number with commas as thousands separators. */
    public static String format(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /**
     * Formats a count followed by a noun, which is pluralised unless the count is 1: {@code 1 entry},
     * {@code 2,000 entries}.
     */
    public static String format(long number, String noun) {
        if (number == 1) {
            return "1 " + noun;
        }
        String plural = noun.matches(".*[^aeiou]y") ? noun.substring(0, noun.length() - 1) + "ies" : noun + "s";
        return format(number) + " " + plural;
    }
}
