package io.blockdb.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;

/** Formats numbers for the pages, with no more than three digits that count. What was not measured is a dash. */
final class Figures {
    static final String NONE = "–";

    private Figures() {}

    /** Two digits, or three from 1.00 to 9.99. */
    static String ratio(double value) {
        return value >= 0.095 && value < 9.995 ? String.format(Locale.ROOT, "%.2f", value) : round(value, 2);
    }

    static String percent(double share) {
        return Double.isFinite(share) ? Math.round(share * 100) + " %" : NONE;
    }

    static String time(double micros) {
        return micros >= 1e6 ? unit(micros / 1e6, "s") : micros >= 1e3 ? unit(micros / 1e3, "ms") : unit(micros, "µs");
    }

    static String bytes(double bytes) {
        return bytes >= 1e6 ? unit(bytes / 1e6, "MB") : bytes >= 1e3 ? unit(bytes / 1e3, "KB") : unit(bytes, "B");
    }

    private static String unit(double value, String unit) {
        return Double.isFinite(value) ? number(value) + " " + unit : NONE;
    }

    static String number(double value) {
        return round(value, 3);
    }

    private static String round(double value, int digits) {
        if (!Double.isFinite(value)) {
            return NONE;
        }
        BigDecimal rounded =
                BigDecimal.valueOf(value).round(new MathContext(digits)).stripTrailingZeros();
        return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
    }
}
