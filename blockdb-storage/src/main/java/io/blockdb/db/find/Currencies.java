package io.blockdb.db.find;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Collects the currencies of the amounts in a sum, from fields with names such as {@code currency}. Only the
 * alphabetically first few fields and values are kept, so the result does not depend on the order of entries or shards.
 *
 * <p>Threading: not thread-safe.
 */
final class Currencies {
    static final int FIELD_LENGTH_MAX = 100;
    static final int VALUE_LENGTH_MAX = 24;
    private static final int KEPT_MAX = 5;
    private static final int BYTES_OF_VALUE = 300;
    private static final Pattern NAME =
            Pattern.compile("(?<!con|re)currency|w(ä|ae)hrung|(?<![a-z])(ccy|curr?|devise|divisa|mon?eda"
                    + "|[vw]aluta|valuutta|munt|měna)(?![a-z])|валюта|通貨|币种|货币");

    private final TreeMap<String, TreeSet<String>> values = new TreeMap<>();

    static boolean isName(String name) {
        return NAME.matcher(name.toLowerCase(Locale.ROOT)).find();
    }

    /**
     * Records a value of a currency field. Values with digits are ignored, because they are exchange rates or dates: in
     * German, "Valuta" is a date.
     */
    void add(String field, String text) {
        String value = text.trim().toUpperCase(Locale.ROOT);
        if (!value.isEmpty() && value.chars().noneMatch(c -> c >= '0' && c <= '9')) {
            keep(field, value);
        }
    }

    void addAll(Currencies other) {
        other.values.forEach((field, all) -> all.forEach(value -> keep(field, value)));
    }

    private void keep(String field, String value) {
        TreeSet<String> known = values.computeIfAbsent(field, unused -> new TreeSet<>());
        if (known.add(value) && known.size() > KEPT_MAX) {
            known.pollLast();
        }
        if (values.size() > KEPT_MAX) {
            values.pollLastEntry();
        }
    }

    void clear() {
        values.clear();
    }

    /** Returns the approximate heap size of the collected currencies, in bytes. */
    int bytes() {
        int count = 0;
        for (TreeSet<String> each : values.values()) {
            count += each.size();
        }
        return BYTES_OF_VALUE * count;
    }

    Map<String, List<String>> byField() {
        Map<String, List<String>> copy = new TreeMap<>();
        values.forEach((field, all) -> copy.put(field, List.copyOf(all)));
        return Collections.unmodifiableMap(copy);
    }
}
