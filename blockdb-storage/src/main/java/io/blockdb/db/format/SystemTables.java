package io.blockdb.db.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.Totals;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * The names of the system tables, and the JSON encoding of their values (LEDGER.md, section System tables). Fields are
 * written in a fixed order, so every replica produces the same bytes. The validation rules of each table are in its
 * {@code SystemTable} subclass.
 */
public final class SystemTables {
    public static final TableName FORMAT = TableName.of("_format");
    public static final TableName KEYS = TableName.of("_keys");
    public static final TableName TABLES = TableName.of("_tables");
    public static final TableName ERASURES = TableName.of("_erasures");
    public static final TableName REQUESTS = TableName.of("_requests");
    public static final TableName PRINCIPALS = TableName.of("_principals");
    public static final TableName CREDENTIALS = TableName.of("_credentials");
    public static final TableName STATE = StateRoot.TABLE;
    public static final TableName TRANSACTIONS = TableName.of("_tx");
    public static final TableName INDEXES = TableName.of("_indexes");
    public static final TableName SHARDS = TableName.of("_shards");
    public static final TableName PARTS = TableName.of("_parts");
    public static final TableName RETENTION = TableName.of("_retention");
    public static final TableName HOLDS = TableName.of("_holds");
    public static final TableName SWEEPS = TableName.of("_sweeps");
    public static final TableName RULES = TableName.of("_rules");
    public static final TableName BREAKS = TableName.of("_breaks");
    public static final TableName TOTALS = Totals.TABLE;

    /**
     * The system tables whose entries can affect the validation of later entries, and which {@code verify} therefore
     * interprets. It handles {@code _requests} and {@code _parts} separately.
     */
    public static final Set<TableName> KNOWN = Set.of(
            FORMAT,
            KEYS,
            TABLES,
            ERASURES,
            PRINCIPALS,
            CREDENTIALS,
            INDEXES,
            SHARDS,
            TRANSACTIONS,
            RETENTION,
            HOLDS,
            SWEEPS,
            RULES,
            BREAKS,
            TOTALS,
            STATE);

    /** The author of the entries that a restore adds. No principal has such an id. */
    public static final String RESTORE_AUTHOR = "restore";

    public static final int REQUEST_ID_LENGTH_MAX = 128;

    /**
     * The maximum size in bytes of the leaf data of an entry in {@code _requests}. The author counts twice, because the
     * key consists of the author, a zero byte and the request id.
     */
    public static final int REQUEST_ENTRY_BYTES =
            EntryLeaf.FIXED + 2 * EntryLeaf.AUTHOR_LENGTH_MAX + "_requests".length() + 1 + REQUEST_ID_LENGTH_MAX;

    /** How long a request id deduplicates retries: 24 hours, in microseconds. */
    public static final long REQUEST_LIFETIME_MICROS = 24L * 60 * 60 * 1_000_000;

    /** The maximum length of a user-supplied string in a system table's value, in bytes of UTF-8. */
    static final int TEXT_LENGTH_MAX = 4096;

    public static final JsonFactory JSON = new JsonFactory();

    private SystemTables() {}

    /**
     * Checks that a user-supplied string can be stored in a system table's value.
     *
     * @param what the name of the string, for the error message
     * @throws IllegalArgumentException if the string is too long or not valid Unicode
     */
    public static void checkText(String what, String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        if (utf8.length > TEXT_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    what + " must have at most " + TEXT_LENGTH_MAX + " bytes, has " + utf8.length);
        }
        if (!new String(utf8, StandardCharsets.UTF_8).equals(text)) {
            throw new IllegalArgumentException(what + " is not valid Unicode: it has a lone surrogate");
        }
    }

    public static byte[] erasureKey(long sequence) {
        return ByteBuffer.allocate(8).putLong(sequence).array();
    }

    /**
     * Decodes a key of {@code _erasures}, and returns the sequence of the erased entry, or -1 if the key has the wrong
     * length.
     */
    public static long erasedSequence(byte[] array, int offset, int length) {
        return length == Long.BYTES ? ByteBuffer.wrap(array).getLong(offset) : -1;
    }

    public static byte[] requestKey(String author, byte[] requestId) {
        byte[] name = author.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(name.length + 1 + requestId.length)
                .put(name)
                .put((byte) 0)
                .put(requestId)
                .array();
    }

    /** Writes the fields of a JSON object. */
    public interface Fields {
        void write(JsonGenerator out) throws IOException;
    }

    /** Returns the UTF-8 bytes of a JSON object with the given fields. */
    public static byte[] json(Fields fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out = JSON.createGenerator(bytes)) {
            out.writeStartObject();
            fields.write(out);
            out.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return bytes.toByteArray();
    }

    /**
     * Parses a flat JSON object whose values are strings, numbers and booleans. Returns each value as a string, by
     * field name.
     */
    public static Map<String, String> parse(byte[] value) throws CorruptionException {
        Map<String, String> fields = new LinkedHashMap<>();
        try (JsonParser in = JSON.createParser(value)) {
            if (in.nextToken() != JsonToken.START_OBJECT) {
                throw new CorruptionException("system table", 0, 0, "a value is not a JSON object");
            }
            while (in.nextToken() == JsonToken.FIELD_NAME) {
                String name = in.currentName();
                in.nextToken();
                fields.put(name, String.valueOf(in.getText()));
            }
        } catch (CorruptionException e) {
            throw e;
        } catch (IOException e) {
            throw new CorruptionException("system table", 0, 0, "a value is not JSON: " + e.getMessage(), e);
        }
        return fields;
    }
}
