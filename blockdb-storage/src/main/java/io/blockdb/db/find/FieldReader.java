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
 * Extracts a fixed set of fields from JSON values, in one streaming pass over each value, and passes them to a
 * {@link Sink}.
 *
 * <p>Threading: not thread-safe.
 */
final class FieldReader {
    private static final int DEPTH_MAX = 1000;
    private static final int NAMES_KEPT_MAX = 1000;
    private static final int NUMBER_LENGTH_MAX = 1000;
    private static final int NAME_LENGTH_MAX = 50_000;
    private static final int EXPONENT_LENGTH_MAX = 9;
    private static final int TOKENS_BETWEEN_REPORTS = 1024;

    /** Whether the Jackson on the class path can limit the length of field names, which it can from version 2.16. */
    private static final boolean LIMITS_NAMES = PackageVersion.VERSION.getMinorVersion() >= 16;

    /**
     * The template for JSON parsers. They read UTF-8 without charset detection, which would take a fifth of the time.
     *
     * <p>Unique indexes depend on parsing, so parsing must be deterministic. The parser's limits are therefore set
     * explicitly: an application can change Jackson's defaults. Hash collisions in Jackson's symbol table are not
     * treated as an error, because they depend on a random seed. The symbol table stays enabled, because Jackson
     * otherwise treats invalid UTF-8 differently.
     */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CHARSET_DETECTION)
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
            .streamReadConstraints(limits())
            .build();

    /**
     * The number of parsed bytes after which the shared parser factory is replaced. A factory retains every field name
     * that its parsers have read, so this bounds its memory.
     */
    private static final int BYTES_PER_FACTORY = 256 << 10;

    private static final AtomicLong BYTES_READ = new AtomicLong();
    private static volatile JsonFactory factory = JSON.copy();

    private final Node root = new Node();

    /** The sentinel node for all JSON paths that lead to none of the requested fields. */
    private final Node elsewhere = new Node();

    /** The index of the wildcard {@link Field#ANY} among the requested fields, or -1 if it was not requested. */
    private final int anyField;

    private final Sink sink;
    private final IntConsumer work;
    private final boolean plainTimes;
    private int tokens;
    private int namesKept;
    private boolean reportsMissing;

    /** The number of objects, arrays and scalars read so far, across all values. It gives each of them a unique id. */
    private long nodesRead;

    private @Nullable JsonParser current;

    /** Receives the values of the requested fields while a JSON value is parsed. */
    @FunctionalInterface
    interface Sink {
        /**
         * Receives one value of a field.
         *
         * @param field the field's index among the requested fields
         * @param encoded the value, encoded by {@link OrderedEncoding}
         */
        void value(int field, byte[] encoded) throws IOException;

        /**
         * Reports an occurrence of a field that is not a value of the field's type.
         *
         * @param empty whether the occurrence is null, or an array whose elements are reported next
         */
        default void other(int field, boolean empty) throws IOException {}

        /**
         * Reports that an object or an array element lacks a field. Called only after
         * {@link FieldReader#reportMissing}.
         */
        default void missing(int field) {}

        /** Receives the string in a currency field. Called only after {@link FieldReader#watchCurrenciesOf}. */
        default void currency(String field, String text) {}
    }

    /** A node in the trie of the requested fields' paths. */
    private static final class Node {
        final Map<String, Node> inside = new HashMap<>();
        final List<Target> here = new ArrayList<>(1);

        /** The id, from {@link FieldReader#nodesRead}, of the last JSON object that contained this node's name. */
        long seenIn;

        /**
         * This node's path with a trailing dot (empty for the root), or null if no currency fields are collected here.
         */
        @Nullable
        String prefix;

        /**
         * Caches, for each name seen in this node, its full path if it is a currency field, and otherwise an empty
         * string.
         */
        final Map<String, String> currencyFields = new HashMap<>();
    }

    private record Target(int field, Field.Conversion as) {}

    /**
     * Creates a reader for the given fields.
     *
     * @param work receives the number of tokens read in long values. It may throw to abort the read
     * @param plainTimes whether {@code :time} accepts dates, and times without a zone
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

    /**
     * Makes the reader also report the currency fields in the object that contains {@code amount}, and in the enclosing
     * objects. {@code amount} must be one of the requested fields.
     */
    void watchCurrenciesOf(Field amount) {
        Node node = root;
        String prefix = "";
        for (int i = 0; i < amount.path().size() && prefix.length() < Currencies.FIELD_LENGTH_MAX; i++) {
            node.prefix = prefix;
            node = Objects.requireNonNull(node.inside.get(amount.path().get(i)));
            prefix = new Field(amount.path().subList(0, i + 1), Field.Conversion.VALUE) + ".";
        }
    }

    /** Makes the reader also report each object or array element that lacks a requested field. */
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
     * Parses a value, and passes the requested fields to the sink. A missing or null field yields no value.
     *
     * @return false if the value is not a JSON object or array. The caller must then discard what the sink has received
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
            return false; // The value is not JSON.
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
        if (BYTES_READ.addAndGet(value.length) > BYTES_PER_FACTORY) {
            BYTES_READ.set(0);
            factory = JSON.copy();
        }
        return used.createParser(value);
    }

    /** Returns the value that the sink is currently receiving, as it is written in the JSON. A string has no quotes. */
    String text() throws IOException {
        JsonParser json = Objects.requireNonNull(current);
        return json.hasToken(JsonToken.START_OBJECT) ? "{…}" : json.getText();
    }

    /** Returns whether the value that the sink is currently receiving is a string. */
    boolean isAtText() {
        return Objects.requireNonNull(current).hasToken(JsonToken.VALUE_STRING);
    }

    /** Returns whether the sink is currently receiving the start of an array, whose elements are reported next. */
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

    /** Reads the JSON value that begins at the parser's current token, and whose path corresponds to {@code node}. */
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
        long nodeId = ++nodesRead;
        if (token == JsonToken.START_ARRAY) {
            while (json.nextToken() != JsonToken.END_ARRAY) {
                read(json, node);
            }
            if (reportsMissing && nodesRead == nodeId) {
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
                    inside.seenIn = nodeId;
                    read(json, inside);
                }
            }
        }
        if (reportsMissing && token != JsonToken.START_ARRAY) {
            for (Node inside : node.inside.values()) {
                if (inside.seenIn != nodeId) {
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
                    as.isEpoch()
                            ? text(json.getText(), as)
                            : as.isTime() || as == Field.Conversion.NO_CASE ? null : number(json);
                case VALUE_STRING -> text(json.getText(), as);
                case VALUE_TRUE, VALUE_FALSE ->
                    as == Field.Conversion.VALUE ? OrderedEncoding.bool(token == JsonToken.VALUE_TRUE) : null;
                default -> null;
            };
        } catch (IllegalArgumentException e) {
            return null; // The string is not a number or time as required, or an exponent is too large.
        }
    }

    private static byte[] number(JsonParser json) throws IOException {
        JsonParser.NumberType type = json.getNumberType();
        return type == JsonParser.NumberType.INT || type == JsonParser.NumberType.LONG
                ? OrderedEncoding.number(json.getLongValue())
                : decimal(json.getText());
    }

    /** Encodes a decimal number. Rejects input that is slow to parse, or that Java versions parse differently. */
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
            case TIMESTAMP, EPOCH_SECONDS, EPOCH_MILLIS, EPOCH_MICROS, EPOCH_NANOS ->
                OrderedEncoding.time(as.micros(text));
        };
    }
}
