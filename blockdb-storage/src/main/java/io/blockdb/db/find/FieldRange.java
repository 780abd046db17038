package io.blockdb.db.find;

import io.blockdb.base.TimeText;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A condition: the values of a field that are found. All conditions on a field together are one range, so one element
 * of an array must fulfil all of them.
 *
 * @param from the first value, encoded by {@link Ordered}
 * @param to the first value behind the range; null for none
 */
public record FieldRange(Field field, byte[] from, byte @Nullable [] to) {
    private static final byte[] FIRST = {};

    /** Ten times the longest number in a value. Parsing takes quadratic time. */
    private static final int NUMBER_LENGTH_MAX = 10_000;

    /**
     * Reads conditions such as {@code customer.id = 17 and total >= 1000}.
     *
     * @return one range for each field
     * @throws IllegalArgumentException if the text cannot be read
     */
    public static List<FieldRange> parse(String conditions) {
        Map<Field, FieldRange> ranges = new LinkedHashMap<>();
        Words in = new Words(conditions);
        do {
            FieldRange range = condition(in);
            ranges.merge(range.field, range, FieldRange::and);
        } while (in.take("and"));
        in.expectEnd("'and' or the end");
        return List.copyOf(new ArrayList<>(ranges.values()));
    }

    /** Every value of a field. */
    static FieldRange all(Field field) {
        return new FieldRange(field, FIRST, null);
    }

    private static FieldRange condition(Words in) {
        Field field = in.field();
        if (in.take("starts with")) {
            if (field.as() != Field.As.VALUE || !in.isQuoted()) {
                throw in.expected("a text in quotes, and a field without a type,");
            }
            byte[] prefix = Ordered.textPrefix(in.quoted());
            in.skipSpace();
            return new FieldRange(field, prefix, Ordered.behind(prefix));
        }
        boolean below = in.take("<");
        boolean above = !below && in.take(">");
        boolean equal = in.take("=");
        if (!below && !above && !equal) {
            throw in.expected("=, <, <=, >, >= or 'starts with'");
        }
        byte[] value = value(in, field);
        byte[] type = {value[0]};
        byte[] behind = Ordered.behind(value);
        if (above) {
            return new FieldRange(field, equal || behind == null ? value : behind, Ordered.behind(type));
        }
        return new FieldRange(field, below ? type : value, equal ? behind : value);
    }

    private static byte[] value(Words in, Field field) {
        boolean isText = in.isQuoted();
        String word = isText ? in.quoted() : in.word();
        try {
            byte[] value = switch (field.as()) {
                case TIME -> Ordered.time(TimeText.parse(word));
                case NUMBER -> number(word);
                case VALUE -> isText ? Ordered.text(word) : plain(word);
            };
            in.skipSpace();
            return value;
        } catch (NumberFormatException e) {
            in.back(isText ? "" : word);
            throw in.expected(field.as() == Field.As.NUMBER ? "a number" : "a number, true, false or a text in quotes");
        }
    }

    private static byte[] plain(String word) {
        return switch (word) {
            case "true" -> Ordered.truth(true);
            case "false" -> Ordered.truth(false);
            default -> number(word);
        };
    }

    private static byte[] number(String word) {
        if (word.length() > NUMBER_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "expected a number of at most " + NUMBER_LENGTH_MAX + " characters, found " + word.length());
        }
        return Ordered.number(new BigDecimal(word));
    }

    private FieldRange and(FieldRange other) {
        byte[] end = to == null || (other.to != null && Arrays.compareUnsigned(other.to, to) < 0) ? other.to : to;
        return new FieldRange(field, Arrays.compareUnsigned(from, other.from) < 0 ? other.from : from, end);
    }

    /** Whether a value is in the range. */
    boolean contains(byte[] value) {
        return Arrays.compareUnsigned(value, from) >= 0 && (to == null || Arrays.compareUnsigned(value, to) < 0);
    }

    /** Whether the range has one value, so that all entries found are equal in this field. */
    public boolean isSingle() {
        byte[] behind = Ordered.behind(from);
        return to != null && behind != null && from.length > 1 && Arrays.equals(behind, to) && isWhole();
    }

    /** Whether {@link #from} is a whole value, and not the beginning of texts. */
    private boolean isWhole() {
        return from[0] != Ordered.TEXT || (from.length > 2 && from[from.length - 2] == 0 && from[from.length - 1] == 1);
    }
}
