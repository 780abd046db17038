package io.blockdb.db.find;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.PackageVersion;
import io.blockdb.base.TimeText;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads some fields of JSON values, in one pass over each.
 *
 * <p>Threading: one thread at a time.
 */
final class FieldReader {
    private static final int DEPTH_MAX = 1000;
    private static final int NAMES_KEPT_MAX = 1000;
    private static final int NUMBER_LENGTH_MAX = 1000;
    private static final int NAME_LENGTH_MAX = 50_000;
    private static final int EXPONENT_LENGTH_MAX = 9;
    private static final int TOKENS_BETWEEN_REPORTS = 1024;

    /** Jackson limits names from version 2.16 on. */
    private static final boolean LIMITS_NAMES = PackageVersion.VERSION.getMinorVersion() >= 16;

    /**
     * Reads UTF-8 without looking for another encoding, which would take a fifth of the time. Unique indexes decide by
     * what it reads. So the limits are not the defaults, which a program can change, and collisions in the table of
     * names, whose seed is random, are no error. Without that table, Jackson would read invalid UTF-8 in another way.
     */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CHARSET_DETECTION)
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
            .streamReadConstraints(limits())
            .build();

    /** A factory keeps the names that its parsers have read. So a new one replaces it after this number of bytes. */
    private static final int BYTES_OF_FACTORY = 256 << 10;

    private static final AtomicLong BYTES_READ = new AtomicLong();
    private static volatile JsonFactory factory = JSON.copy();

    private final Node root = new Node();

    /** Stands for the places that lead to no named field. */
    private final Node elsewhere = new Node();

    /** The number of {@link Field#ANY}, or -1. */
    private final int anyField;

    private final Sink sink;
    private final IntConsumer work;
    private final boolean plainTimes;
    private int tokens;
    private int namesKept;
    private boolean reportsMissing;

    /** How many objects, arrays and plain values were read, in all JSON values. */
    private long places;

    private @Nullable JsonParser current;

    /** Receives the values of fields. */
    @FunctionalInterface
    interface Sink {
        /**
         * @param field the number of the field
         * @param encoded its value, encoded by {@link OrderedEncoding}
         */
        void value(int field, byte[] encoded) throws IOException;

        /**
         * The field is there, but has no value of its type.
         *
         * @param empty whether it is null, or an array, whose elements follow
         */
        default void other(int field, boolean empty) throws IOException {}

        /** An object, or an element of an array, lacks the field. Only after {@link FieldReader#reportMissing}. */
        default void missing(int field) {}

        /** A field that {@link FieldReader#watchCurrenciesOf} asks for has a text. */
        default void currency(String field, String text) {}
    }

    /** A place in the JSON values that leads to fields. */
    private static final class Node {
        final Map<String, Node> inside = new HashMap<>();
        final List<Target> here = new ArrayList<>(1);

        /** The last object that had this name, as {@link FieldReader#places} has counted it. */
        long seenIn;

        /** The path of this object with a dot at its end, if its currencies are wanted. */
        @Nullable
        String prefix;

        /** For names that were seen here, the field if it names a currency, and else an empty text. */
        final Map<String, String> currencyFields = new HashMap<>();
    }

    private record Target(int field, Field.Conversion as) {}

    /**
     * @param work counts the elements of long values; an exception that it throws ends the reading
     * @param plainTimes whether dates and times without a zone are times too
     */
    FieldReader(List<Field> fields, Sink sink, IntConsumer work, boolean plainTimes) {
        this.plainTimes = plainTimes;
        this.work = work;
        this.sink = sink;
        this.anyField = fields.indexOf(Field.ANY);
        for (int i = 0; i < fields.size(); i++) {
            Node node = root;
            for (String name : fields.get(i).path()) {
                node = node.inside.computeIfAbsent(name, unused -> new Node());
            }
            if (i != anyField) {
                node.here.add(new Target(i, fields.get(i).as()));
            }
        }
    }

    /** Also reports the currencies in the object that has one of the fields, and in the objects around it. */
    void watchCurrenciesOf(Field amount) {
        Node node = root;
        String prefix = "";
        for (int i = 0; i < amount.path().size() && prefix.length() < Currencies.FIELD_LENGTH_MAX; i++) {
            node.prefix = prefix;
            node = Objects.requireNonNull(node.inside.get(amount.path().get(i)));
            prefix = new Field(amount.path().subList(0, i + 1), Field.Conversion.VALUE) + ".";
        }
    }

    /** Also reports each place that lacks a field. */
    void reportMissing() {
        reportsMissing = true;
    }

    private void readCurrency(JsonParser json, Node node, String name) throws IOException {
        String field = node.currencyFields.get(name);
        if (field == null) {
            field = Currencies.isName(name) ? node.prefix + new Field(List.of(name), Field.Conversion.VALUE) : "";
            if (namesKept < NAMES_KEPT_MAX) {
                namesKept++;
                node.currencyFields.put(name, field);
            }
        }
        if (!field.isEmpty()
                && field.length() <= Currencies.FIELD_LENGTH_MAX
                && json.getTextLength() <= Currencies.VALUE_LENGTH_MAX) {
            sink.currency(field, json.getText());
        }
    }

    /**
     * Gives the values of the fields to the sink. A field that is missing or null has none.
     *
     * @return false if the value is not JSON; what the sink has received is then void
     */
    boolean read(byte[] value) {
        if (!mayHaveFields(value)) {
            return false;
        }
        tokens = 0;
        try (JsonParser json = parser(value)) {
            current = json;
            json.nextToken();
            read(json, root);
            return json.nextToken() == null;
        } catch (IOException e) {
            return false; // It is not JSON.
        }
    }

    private static StreamReadConstraints limits() {
        StreamReadConstraints.Builder limits =
                StreamReadConstraints.builder().maxNestingDepth(DEPTH_MAX).maxNumberLength(NUMBER_LENGTH_MAX);
        return (LIMITS_NAMES ? limits.maxNameLength(NAME_LENGTH_MAX) : limits).build();
    }

    private static void checkNames(byte[] value) throws IOException {
        try (JsonParser json = JSON.copy().createParser(value)) {
            for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
                if (token == JsonToken.FIELD_NAME
                        && json.currentName().getBytes(StandardCharsets.UTF_8).length > NAME_LENGTH_MAX) {
                    throw new IOException("a name has more than " + NAME_LENGTH_MAX + " bytes");
                }
            }
        }
    }

    static JsonParser parser(byte[] value) throws IOException {
        if (!LIMITS_NAMES && value.length > NAME_LENGTH_MAX) {
            checkNames(value);
        }
        JsonFactory used = factory;
        if (BYTES_READ.addAndGet(value.length) > BYTES_OF_FACTORY) {
            BYTES_READ.set(0);
            factory = JSON.copy();
        }
        return used.createParser(value);
    }

    /** The value that the sink is receiving, as it is written. A text has no quotes. */
    String text() throws IOException {
        JsonParser json = Objects.requireNonNull(current);
        return json.hasToken(JsonToken.START_OBJECT) ? "{…}" : json.getText();
    }

    /** Whether that value is a text. */
    boolean isAtText() {
        return Objects.requireNonNull(current).hasToken(JsonToken.VALUE_STRING);
    }

    /** Whether it is an array, whose elements follow. */
    boolean isAtArray() {
        return Objects.requireNonNull(current).hasToken(JsonToken.START_ARRAY);
    }

    private static boolean mayHaveFields(byte[] value) {
        for (byte b : value) {
            if (b > ' ') {
                return b == '{' || b == '[';
            }
        }
        return false;
    }

    /** Reads the value whose first token is the current one. */
    private void read(JsonParser json, Node node) throws IOException {
        if (++tokens % TOKENS_BETWEEN_REPORTS == 0) {
            work.accept(TOKENS_BETWEEN_REPORTS);
        }
        JsonToken token = json.currentToken();
        if (token == null) {
            throw new IOException("the JSON ends too early");
        }
        for (Target target : node.here) {
            byte[] encoded = encode(json, token, target.as());
            if (encoded != null) {
                sink.value(target.field(), encoded);
            } else {
                sink.other(target.field(), token == JsonToken.VALUE_NULL || token == JsonToken.START_ARRAY);
            }
        }
        if (anyField >= 0 && token.isScalarValue() && token != JsonToken.VALUE_NULL) {
            sink.value(anyField, OrderedEncoding.text(json.getText()));
        }
        long place = ++places;
        if (token == JsonToken.START_ARRAY) {
            while (json.nextToken() != JsonToken.END_ARRAY) {
                read(json, node);
            }
            if (reportsMissing && places == place) {
                missing(node);
            }
        } else if (token == JsonToken.START_OBJECT) {
            for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
                Node inside = node.inside.getOrDefault(name, elsewhere);
                if (json.nextToken() == JsonToken.VALUE_STRING
                        && node.prefix != null
                        && name.length() <= Currencies.FIELD_LENGTH_MAX) {
                    readCurrency(json, node, name);
                }
                if (inside == elsewhere && anyField < 0) {
                    json.skipChildren();
                } else {
                    inside.seenIn = place;
                    read(json, inside);
                }
            }
        }
        if (reportsMissing && token != JsonToken.START_ARRAY) {
            for (Node inside : node.inside.values()) {
                if (inside.seenIn != place) {
                    missing(inside);
                }
            }
        }
    }

    private void missing(Node node) {
        node.here.forEach(target -> sink.missing(target.field()));
        node.inside.values().forEach(this::missing);
    }

    private byte @Nullable [] encode(JsonParser json, JsonToken token, Field.Conversion as) throws IOException {
        if (as == Field.Conversion.PRESENCE) {
            boolean empty = token == JsonToken.VALUE_NULL
                    || token == JsonToken.START_ARRAY
                    || (token == JsonToken.VALUE_STRING && json.getTextLength() == 0);
            return empty ? null : OrderedEncoding.bool(true);
        }
        try {
            return switch (token) {
                case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT ->
                    as == Field.Conversion.TIME || as == Field.Conversion.NO_CASE ? null : number(json);
                case VALUE_STRING -> text(json.getText(), as);
                case VALUE_TRUE, VALUE_FALSE ->
                    as == Field.Conversion.VALUE ? OrderedEncoding.bool(token == JsonToken.VALUE_TRUE) : null;
                default -> null;
            };
        } catch (IllegalArgumentException e) {
            return null; // The text has another type, or the number has too large an exponent.
        }
    }

    private static byte[] number(JsonParser json) throws IOException {
        JsonParser.NumberType type = json.getNumberType();
        return type == JsonParser.NumberType.INT || type == JsonParser.NumberType.LONG
                ? OrderedEncoding.number(json.getLongValue())
                : decimal(json.getText());
    }

    /** Refuses what takes long to parse, and what versions of Java parse differently. */
    private static byte[] decimal(String text) {
        int exponent = Math.max(text.indexOf('e'), text.indexOf('E'));
        boolean plain = text.length() <= NUMBER_LENGTH_MAX
                && (exponent < 0 || text.length() - exponent - 1 <= EXPONENT_LENGTH_MAX);
        for (int i = 0; plain && i < text.length(); i++) {
            plain = text.charAt(i) < 0x80;
        }
        if (!plain) {
            throw new NumberFormatException("too long, or not ASCII");
        }
        return OrderedEncoding.number(new BigDecimal(text));
    }

    private byte[] text(String text, Field.Conversion as) {
        return switch (as) {
            case VALUE, PRESENCE -> OrderedEncoding.text(text);
            case NO_CASE -> OrderedEncoding.text(Field.foldCase(text));
            case NUMBER -> decimal(text.strip());
            case TIME -> OrderedEncoding.time(plainTimes ? FieldTimeParser.micros(text) : TimeText.parse(text));
        };
    }
}
