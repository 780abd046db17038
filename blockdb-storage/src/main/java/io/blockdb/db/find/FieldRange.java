package io.blockdb.db.find;

import java.math.BigDecimal;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A query condition that restricts a field to a range of values. Comparisons of one field that are joined by
 * {@code and} become a single range, so one element of an array must satisfy all of them.
 *
 * @param from the inclusive lower bound, encoded by {@link OrderedEncoding}
 * @param to the exclusive upper bound, or null if there is none
 */
record FieldRange(Field field, byte[] from, byte @Nullable [] to) implements WhereClause.Expression {
    private static final byte[] FIRST = {};

    /**
     * The maximum length of a number in a condition, which is ten times the limit for stored values. It is limited
     * because parsing takes quadratic time.
     */
    private static final int NUMBER_LENGTH_MAX = 10_000;

    /** Returns the range that contains every value of a field. */
    static FieldRange all(Field field) {
        return new FieldRange(field, FIRST, null);
    }

    /** Returns the range that represents the condition {@code is not empty}. */
    static FieldRange present(Field field) {
        return new FieldRange(new Field(field.path(), Field.Conversion.PRESENCE), OrderedEncoding.bool(true), null);
    }

    /** Parses the operator and operand that follow a field in a comparison, such as {@code >= 1000}. */
    static FieldRange read(Field field, QueryTokenizer in) {
        if (in.take("starts with")) {
            byte[] prefix = OrderedEncoding.textPrefix(text(field, in));
            return new FieldRange(field, prefix, OrderedEncoding.prefixSuccessor(prefix));
        }
        boolean below = in.take("<");
        boolean above = !below && in.take(">");
        boolean equal = in.take("=");
        if (!below && !above && !equal) {
            throw in.expected("=, !=, <, <=, >, >=, 'in', 'contains', 'starts with' or 'is empty'");
        }
        FieldRange value = equalTo(field, in);
        byte[] type = {value.from[0]};
        if (above) {
            return new FieldRange(
                    field, equal || value.to == null ? value.from : value.to, OrderedEncoding.prefixSuccessor(type));
        }
        return new FieldRange(field, below ? type : value.from, equal ? value.to : value.from);
    }

    /**
     * Parses the quoted operand of {@code starts with} or {@code contains}, and folds its case if the field requires
     * that.
     */
    static String text(Field field, QueryTokenizer in) {
        if (field.as() == Field.Conversion.NUMBER || field.as().isTime() || !in.isQuoted()) {
            throw in.expected("a text in quotes, and a field without a type,");
        }
        String text = in.quoted();
        in.skipSpace();
        return field.compared(text);
    }

    /** Parses a literal, and returns the range of values that equal it. A date equals every time on that day. */
    static FieldRange equalTo(Field field, QueryTokenizer in) {
        boolean isText = in.isQuoted();
        if (!isText && field.as() == Field.Conversion.NO_CASE) {
            throw in.expected("a text in quotes");
        }
        String word = isText ? in.quoted() : in.word();
        try {
            byte[] value = switch (field.as()) {
                case TIME -> OrderedEncoding.time(FieldTimeParser.micros(word));
                case TIMESTAMP, EPOCH_SECONDS, EPOCH_MILLIS, EPOCH_MICROS, EPOCH_NANOS ->
                    OrderedEncoding.time(TimestampParser.micros(word));
                case NUMBER -> number(word);
                case VALUE, NO_CASE, PRESENCE ->
                    isText ? OrderedEncoding.text(field.compared(word)) : unquotedLiteral(word);
            };
            in.skipSpace();
            boolean isDay = field.as().isTime() && TimestampParser.isDate(word);
            return new FieldRange(
                    field,
                    value,
                    isDay
                            ? OrderedEncoding.time(OrderedEncoding.micros(value) + FieldTimeParser.MICROS_OF_DAY)
                            : OrderedEncoding.prefixSuccessor(value));
        } catch (NumberFormatException e) {
            in.back(isText ? "" : word);
            throw in.expected(
                    field.as() == Field.Conversion.NUMBER ? "a number" : "a number, true, false or a text in quotes");
        } catch (IllegalArgumentException e) {
            throw !field.as().isTime()
                    ? e
                    : new IllegalArgumentException(
                            "'" + word + "' is not a time: write it like 2026-06-30 or 2026-06-30T23:59:59+02:00", e);
        }
    }

    private static byte[] unquotedLiteral(String word) {
        return switch (word) {
            case "true" -> OrderedEncoding.bool(true);
            case "false" -> OrderedEncoding.bool(false);
            default -> number(word);
        };
    }

    private static byte[] number(String word) {
        if (word.length() > NUMBER_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "expected a number of at most " + NUMBER_LENGTH_MAX + " characters, found " + word.length());
        }
        return OrderedEncoding.number(new BigDecimal(word));
    }

    /** Returns the type of the range's values: a type tag of {@link OrderedEncoding}. */
    int type() {
        return from[0];
    }

    /** Returns whether a condition is a range of the same field and value type as this one. */
    boolean isAlike(WhereClause.Expression test) {
        return test instanceof FieldRange other && other.field.equals(field) && other.type() == type();
    }

    /** Returns the smallest range that contains both this range and the other one. */
    FieldRange around(FieldRange other) {
        byte[] end = to == null || (other.to != null && Arrays.compareUnsigned(other.to, to) < 0) ? to : other.to;
        return new FieldRange(field, Arrays.compareUnsigned(from, other.from) < 0 ? from : other.from, end);
    }

    FieldRange and(FieldRange other) {
        byte[] end = to == null || (other.to != null && Arrays.compareUnsigned(other.to, to) < 0) ? other.to : to;
        return new FieldRange(field, Arrays.compareUnsigned(from, other.from) < 0 ? other.from : from, end);
    }

    /** Returns whether an encoded value lies in this range. */
    boolean contains(byte[] value) {
        return Arrays.compareUnsigned(value, from) >= 0 && (to == null || Arrays.compareUnsigned(value, to) < 0);
    }

    /** Returns whether this range contains exactly one value, as for an equality condition. */
    boolean isSingle() {
        byte[] successor = OrderedEncoding.prefixSuccessor(from);
        return to != null && successor != null && from.length > 1 && Arrays.equals(successor, to) && isCompleteValue();
    }

    /**
     * Returns whether {@link #from} is a complete encoded value, rather than the string prefix of a
     * {@code starts with}.
     */
    private boolean isCompleteValue() {
        return from[0] != OrderedEncoding.TEXT
                || (from.length > 2 && from[from.length - 2] == 0 && from[from.length - 1] == 1);
    }
}
