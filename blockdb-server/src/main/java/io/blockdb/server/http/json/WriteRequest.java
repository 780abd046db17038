package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.base.Utf8;
import io.blockdb.db.Condition;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.net.InputSanitizer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed body of a put or batch request. Its static methods parse and validate such bodies with a streaming parser.
 *
 * @param operations the operations, in order
 * @param onBehalfOf the end user and the reference to record with all operations
 */
public record WriteRequest(List<Write> operations, Author onBehalfOf) {
    private static final long TTL_SECONDS_MAX = 100L * 366 * 24 * 3600;
    /** The latest expiry time that an entry can store, in microseconds since the Unix epoch. */
    private static final long EXPIRES_AT_MAX = (1L << 53) - 1;

    private static final String FIELDS = "key, value, table, encoding, ttl_seconds, expires_at, if_sequence, if_absent";
    private static final String FIELDS_OF_PUT = FIELDS + ", on_behalf_of, reference";

    /**
     * One put or delete.
     *
     * @param value the value to put; null for a delete
     * @param ttlSeconds the lifetime of the entry; 0 if none is given
     * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if not given. At most one of
     *     this and {@code ttlSeconds} is set
     * @param condition the precondition on the key; null for an unconditional write
     */
    public record Write(
            TableName table,
            byte[] key,
            byte @Nullable [] value,
            JsonByteEncoding encoding,
            long ttlSeconds,
            long expiresAt,
            @Nullable Condition condition) {
        /**
         * Returns this operation with the condition from an HTTP header added, or unchanged if {@code header} is null.
         * The body must not have set a condition too.
         */
        public Write with(@Nullable Condition header) {
            if (header != null && condition != null) {
                throw HttpProblem.invalid("a condition in a header cannot be combined with if_sequence or if_absent");
            }
            return header == null ? this : new Write(table, key, value, encoding, ttlSeconds, expiresAt, header);
        }
    }

    /** Collects the JSON fields of one operation, which are validated together once all have been read. */
    private static final class Fields {
        private final String what;
        private @Nullable String type;
        private @Nullable String key;
        private @Nullable String value;
        private @Nullable String table;
        private @Nullable String encoding;
        private @Nullable String endUser;
        private @Nullable String reference;
        private long ttlSeconds;
        private long expiresAt;
        /**
         * The sequence number that the key's entry must have, or 0 for no condition. No client entry has sequence 0.
         */
        private long ifSequence;

        private boolean ifAbsent;

        Fields(String what) {
            this.what = what;
        }

        Fields orElse(Defaults defaults) {
            table = table == null ? defaults.table() : table;
            encoding = encoding == null ? defaults.encoding() : encoding;
            return this;
        }

        Write write(ServerConfig config) {
            boolean delete = "delete".equals(type);
            if (type != null && !delete && !type.equals("put")) {
                throw HttpProblem.invalid(what + "type must be put or delete, is '" + InputSanitizer.text(type) + "'");
            }
            if (key == null) {
                throw HttpProblem.invalid(what + "the field 'key' is missing");
            }
            if (delete && value != null) {
                throw HttpProblem.invalid(what + "a delete does not accept a value");
            }
            if (delete && (ttlSeconds != 0 || expiresAt != 0)) {
                throw HttpProblem.invalid(what + "a delete accepts neither ttl_seconds nor expires_at");
            }
            if (ttlSeconds != 0 && expiresAt != 0) {
                throw HttpProblem.invalid(what + "ttl_seconds cannot be combined with expires_at");
            }
            if (ifSequence != 0 && ifAbsent) {
                throw HttpProblem.invalid(what + "if_sequence cannot be combined with if_absent");
            }
            if (delete && ifAbsent) {
                throw HttpProblem.invalid(what + "a delete does not accept if_absent");
            }
            if (!delete && value == null) {
                throw HttpProblem.invalid(what + "the field 'value' is missing");
            }
            JsonByteEncoding byteEncoding = JsonByteEncoding.named(encoding);
            byte[] keyBytes = NameValidator.checkedKey(
                    byteEncoding.decode(what + "the key", key), what + "the key", config.get(LimitSettings.KEY_SIZE));
            byte[] valueBytes =
                    value == null ? null : checkedValue(byteEncoding.decode(what + "the value", value), what, config);
            TableName name = NameValidator.table(table);
            if (name.isSystem()) {
                throw HttpProblem.invalid(what + "table '" + InputSanitizer.text(name.toString())
                        + "' is reserved: names that begin with _ belong to BlockDB");
            }
            return new Write(
                    name, keyBytes, valueBytes, byteEncoding, ttlSeconds, expiresAt, condition(name, keyBytes));
        }

        private @Nullable Condition condition(TableName name, byte[] keyBytes) {
            if (ifSequence != 0) {
                return new Condition.Unchanged(name, keyBytes, ifSequence);
            }
            return ifAbsent ? new Condition.Absent(name, keyBytes) : null;
        }
    }

    /**
     * The defaults for operations that do not specify a table or encoding, from the query string or the enclosing
     * batch.
     *
     * @param table the table; null for the table {@code default}
     * @param encoding the encoding of keys and values; null for text
     */
    public record Defaults(@Nullable String table, @Nullable String encoding) {}

    /**
     * Returns a value after checking it against the configured size limit.
     *
     * @param what the prefix of the error message, such as {@code operation 3: }
     */
    public static byte[] checkedValue(byte[] value, String what, ServerConfig config) {
        if (value.length > config.get(LimitSettings.VALUE_SIZE)) {
            throw new HttpProblem(
                    HttpProblem.Kind.TOO_LARGE,
                    what + "the value has " + value.length + " bytes: the maximum is "
                            + config.get(LimitSettings.VALUE_SIZE));
        }
        return value;
    }

    /** Parses the body of a put request. */
    public static WriteRequest put(byte[] body, Defaults defaults, ServerConfig config) {
        return read(body, json -> {
            Fields fields = new Fields("");
            fields.type = "put";
            object(json, fields, false);
            return new WriteRequest(
                    List.of(fields.orElse(defaults).write(config)),
                    NameValidator.onBehalfOf(fields.endUser, fields.reference));
        });
    }

    /** Parses the body of a batch request. */
    public static WriteRequest batch(byte[] body, Defaults defaults, ServerConfig config) {
        return read(body, json -> operations(json, defaults, config));
    }

    private static WriteRequest operations(JsonParser json, Defaults defaults, ServerConfig config) throws IOException {
        List<Write> operations = null;
        String table = defaults.table();
        String encoding = defaults.encoding();
        String endUser = null;
        String reference = null;
        List<Fields> read = new ArrayList<>();
        expectObject(json, "the body");
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String name = json.currentName();
            json.nextToken();
            switch (name) {
                case "operations" -> {
                    if (json.currentToken() != JsonToken.START_ARRAY) {
                        throw HttpProblem.invalid("operations must be an array");
                    }
                    while (json.nextToken() != JsonToken.END_ARRAY) {
                        if (read.size() == config.get(LimitSettings.BATCH_OPERATIONS)) {
                            throw new HttpProblem(
                                    HttpProblem.Kind.TOO_LARGE,
                                    "a batch has at most " + config.get(LimitSettings.BATCH_OPERATIONS)
                                            + " operations");
                        }
                        Fields fields = new Fields("operation " + read.size() + ": ");
                        object(json, fields, true);
                        read.add(fields);
                    }
                    operations = new ArrayList<>();
                }
                case "table" -> table = text(json, "", name);
                case "encoding" -> encoding = text(json, "", name);
                case "on_behalf_of" -> endUser = text(json, "", name);
                case "reference" -> reference = text(json, "", name);
                default -> throw unknown("", name, "operations, table, encoding, on_behalf_of, reference");
            }
        }
        if (operations == null) {
            throw HttpProblem.invalid("the field 'operations' is missing");
        }
        if (read.isEmpty()) {
            throw HttpProblem.invalid(
                    "operations is empty: a batch has 1 to " + config.get(LimitSettings.BATCH_OPERATIONS) + " of them");
        }
        long bytes = 0;
        Defaults batchDefaults = new Defaults(table, encoding);
        for (Fields fields : read) {
            Write write = withNumber(fields.orElse(batchDefaults), operations.size(), config);
            byte[] value = write.value();
            bytes += write.key().length + (value == null ? 0 : value.length);
            operations.add(write);
        }
        if (bytes > config.get(LimitSettings.BATCH_SIZE)) {
            throw new HttpProblem(
                    HttpProblem.Kind.TOO_LARGE,
                    "the keys and values of the batch have " + bytes + " bytes: the maximum is "
                            + config.get(LimitSettings.BATCH_SIZE));
        }
        return new WriteRequest(operations, NameValidator.onBehalfOf(endUser, reference));
    }

    /**
     * Parses the body of a request with several batches. The limit on the operations of one batch applies to their
     * total.
     */
    public static List<WriteRequest> batches(byte[] body, ServerConfig config) {
        return read(body, json -> {
            List<WriteRequest> batches = new ArrayList<>();
            int operationsMax = config.get(LimitSettings.BATCH_OPERATIONS);
            expectObject(json, "the body");
            for (int count = 0; json.nextToken() != JsonToken.END_OBJECT; ) {
                if (!json.currentName().equals("batches")) {
                    throw unknown("", json.currentName(), "batches");
                } else if (json.nextToken() != JsonToken.START_ARRAY) {
                    throw HttpProblem.invalid("batches must be an array");
                }
                while (json.nextToken() != JsonToken.END_ARRAY) {
                    WriteRequest batch = batchOfMany(json, "batch " + batches.size(), config);
                    batches.add(batch);
                    count += batch.operations().size();
                    if (count > operationsMax) {
                        throw new HttpProblem(
                                HttpProblem.Kind.TOO_LARGE, "a request has at most " + operationsMax + " operations");
                    }
                }
            }
            if (batches.isEmpty()) {
                throw HttpProblem.invalid("the field 'batches' is missing or empty");
            }
            return batches;
        });
    }

    private static WriteRequest batchOfMany(JsonParser json, String name, ServerConfig config) throws IOException {
        expectObject(json, name);
        try {
            return operations(json, new Defaults(null, null), config);
        } catch (HttpProblem problem) {
            throw problem.in(name);
        }
    }

    private static Write withNumber(Fields fields, int number, ServerConfig config) {
        try {
            return fields.write(config);
        } catch (HttpProblem problem) {
            throw problem.with("operation", number);
        }
    }

    /** Parses a whole document. */
    private interface DocumentParser<T> {
        T of(JsonParser json) throws IOException;
    }

    private static <T> T read(byte[] body, DocumentParser<T> reading) {
        checkUtf8(body);
        try (JsonParser json = Json.parser(body)) {
            json.nextToken();
            T result = reading.of(json);
            if (json.nextToken() != null) {
                throw HttpProblem.invalid("the body continues after its JSON object");
            }
            return result;
        } catch (JsonProcessingException e) {
            throw HttpProblem.invalid("the body is not JSON: " + Json.syntaxErrorMessage(e) + location(e));
        } catch (IOException e) {
            throw HttpProblem.invalid("the body is not JSON: " + InputSanitizer.text(String.valueOf(e.getMessage())));
        }
    }

    private static String location(JsonProcessingException e) {
        return e.getLocation() == null
                ? ""
                : " (line " + e.getLocation().getLineNr() + ", column "
                        + e.getLocation().getColumnNr() + ")";
    }

    /**
     * Rejects a body that is not strict UTF-8, or contains a zero byte. Jackson would accept UTF-8-encoded surrogates,
     * which are not valid text and must not reach the ledger. Jackson would also accept UTF-16 and UTF-32, which a
     * proxy that inspects requests would read differently. Those encodings are recognised by their zero bytes.
     */
    static void checkUtf8(byte[] body) {
        boolean ascii = true;
        boolean zero = false;
        for (byte b : body) {
            ascii &= b >= 0;
            zero |= b == 0;
        }
        if (zero) {
            throw HttpProblem.invalid("the body is not JSON in UTF-8: it contains a zero byte");
        }
        if (!ascii && !Utf8.isValid(body, 0, body.length)) {
            throw HttpProblem.invalid("the body is not UTF-8");
        }
    }

    private static void object(JsonParser json, Fields fields, boolean inBatch) throws IOException {
        expectObject(json, fields.what.isEmpty() ? "the body" : fields.what + "it");
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String name = json.currentName();
            json.nextToken();
            switch (name) {
                case "key" -> fields.key = text(json, fields.what, name);
                case "value" -> fields.value = value(json, fields.what);
                case "table" -> fields.table = text(json, fields.what, name);
                case "encoding" -> fields.encoding = text(json, fields.what, name);
                case "ttl_seconds" -> fields.ttlSeconds = number(json, fields.what, name, TTL_SECONDS_MAX);
                case "expires_at" -> fields.expiresAt = number(json, fields.what, name, EXPIRES_AT_MAX);
                case "if_sequence" -> {
                    // Do not treat null as absent: a client that lacks the sequence number must not get an
                    // unconditional write.
                    if (json.currentToken() == JsonToken.VALUE_NULL) {
                        throw HttpProblem.invalid(fields.what + "if_sequence must be a whole number");
                    }
                    fields.ifSequence = number(json, fields.what, name, EntryLeaf.NUMBER_MAX);
                }
                case "if_absent" -> {
                    fields.ifAbsent = json.currentToken() == JsonToken.VALUE_TRUE;
                    if (!fields.ifAbsent && json.currentToken() != JsonToken.VALUE_FALSE) {
                        throw HttpProblem.invalid(fields.what + "if_absent must be true or false");
                    }
                }
                case "on_behalf_of" -> fields.endUser = ofWholeWrite(json, fields, inBatch, name);
                case "reference" -> fields.reference = ofWholeWrite(json, fields, inBatch, name);
                case "type" -> {
                    if (!inBatch) {
                        throw unknown(fields.what, name, FIELDS_OF_PUT);
                    }
                    fields.type = text(json, fields.what, name);
                }
                default -> throw unknown(fields.what, name, inBatch ? "type, " + FIELDS : FIELDS_OF_PUT);
            }
        }
    }

    private static @Nullable String ofWholeWrite(JsonParser json, Fields fields, boolean inBatch, String name)
            throws IOException {
        if (inBatch) {
            throw HttpProblem.invalid(fields.what + "a batch has one author: put " + name + " beside operations");
        }
        return text(json, "", name);
    }

    private static void expectObject(JsonParser json, String what) {
        if (json.currentToken() != JsonToken.START_OBJECT) {
            throw HttpProblem.invalid(what + " must be a JSON object");
        }
    }

    /**
     * Reads the field {@code value}, which must be a string. Objects and arrays are rejected, because the ledger hashes
     * a value's exact bytes, so the client must choose the serialisation.
     */
    private static String value(JsonParser json, String what) throws IOException {
        if (json.isExpectedStartObjectToken() || json.isExpectedStartArrayToken()) {
            throw HttpProblem.invalid(what + "value must be a string. To store a JSON object or array, serialise it"
                    + " first (JSON.stringify, json.dumps, or tojson in jq) and send the resulting string");
        }
        return text(json, what, "value");
    }

    private static String text(JsonParser json, String what, String name) throws IOException {
        if (json.currentToken() != JsonToken.VALUE_STRING) {
            throw HttpProblem.invalid(what + name + " must be a string");
        }
        return json.getText();
    }

    private static long number(JsonParser json, String what, String name, long max) throws IOException {
        if (json.currentToken() == JsonToken.VALUE_NULL) {
            return 0;
        }
        if (json.currentToken() != JsonToken.VALUE_NUMBER_INT) {
            throw HttpProblem.invalid(what + name + " must be a whole number");
        }
        if (!json.isExpectedNumberIntToken() || json.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
            throw HttpProblem.invalid(what + name + " must be 1 to " + max);
        }
        long number = json.getLongValue();
        if (number < 1 || number > max) {
            throw HttpProblem.invalid(what + name + " must be 1 to " + max + ", is " + number);
        }
        return number;
    }

    private static HttpProblem unknown(String what, String name, String known) {
        return HttpProblem.invalid(
                what + "unknown field '" + InputSanitizer.text(name) + "': the known fields are " + known);
    }
}
