package io.blockdb.text;

import java.util.Locale;

/** Formats numbers for people. */
public final class CountFormat {
    private CountFormat() {}

    /** With commas between the thousands. */
    public static String format(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /** With the noun in the plural, unless it is one. */
    public static String format(long number, String noun) {
        if (number == 1) {
            return "1 " + noun;
        }
        String plural = noun.matches(".*[^aeiou]y") ? noun.substring(0, noun.length() - 1) + "ies" : noun + "s";
        return format(number) + " " + plural;
    }
}
