package io.blockdb.postgres.records;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A transaction or a comparison, or as much of one as fits into a batch. It gets a record in the table of transactions.
 *
 * @param position the position after it
 * @param key that of its record
 * @param number counts the parts from 1
 * @param details further fields of its record, as JSON
 */
public record Part(
        Position position,
        String kind,
        String key,
        long number,
        boolean complete,
        Map<String, String> details,
        Author author,
        List<RowWrite> rows,
        Notes notes) {

    public static final String COMMIT = "commit";
    public static final String COPY = "copy";
    public static final String REPAIR = "repair";
    public static final String GAP = "gap";

    /** The rows as they were before a transaction, where the records differed from them. */
    public static final String MIGRATION = "migration";

    /** A table has a new definition or name, or its doubt begins. */
    public static final String SCHEMA = "schema";

    public static final String DROPPED = "dropped";

    /** Earlier entries are those of release 0.3.0, which marked nothing. */
    public static final String TAKEOVER = "takeover";

    /** These leave room in a batch for the position, the record and a context. */
    public static final int ROWS_MAX = WriteLimits.BATCH_OPERATIONS - 10;

    public static final int WEIGHT_MAX = 7_000_000;

    public int weight() {
        int weight = 256 + notes.weight();
        for (String detail : details.values()) {
            weight += 3 * detail.length();
        }
        for (RowWrite row : rows) {
            weight += row.weight();
        }
        return weight;
    }

    /** The records that decide what is written. */
    public Stream<RowKey> keysToRead() {
        return Stream.concat(rows.stream().map(RowWrite::key), rows.stream().map(RowWrite::origin));
    }

    /** {@code EPOCH/LSN/PART} in fixed width, so that keys have the order of the log. */
    public static String key(FollowState state, long lsn, long number) {
        return padded(state.epoch(), 4) + "/" + HexFormat.of().withUpperCase().toHexDigits(lsn) + "/"
                + padded(number, 8);
    }

    /**
     * The key of a record that belongs to no transaction. It comes after the parts that a position has, and before the
     * next.
     *
     * @param serial tells several records at one position apart, also across restarts
     */
    public static String keyAt(Position position, long serial) {
        Position.Partial partial = position.partial();
        return key(position.state(), position.lsn(), partial == null ? 0 : partial.parts()) + "." + padded(serial, 16);
    }

    private static String padded(long value, int width) {
        String digits = Long.toString(value);
        return "0".repeat(Math.max(0, width - digits.length())) + digits;
    }

    public byte[] toJson(Set<RowKey> written, Notes all) {
        return JsonTree.write(json -> {
            json.writeStringField("kind", kind);
            for (Map.Entry<String, String> detail : new TreeMap<>(details).entrySet()) {
                json.writeFieldName(detail.getKey());
                json.writeRawValue(detail.getValue());
            }
            json.writeNumberField("part", number);
            json.writeBooleanField("complete", complete);
            writeKeys(json, "rows", written);
            if (!all.keys().isEmpty()) {
                json.writeObjectFieldStart("notes");
                for (Map.Entry<Notes.Kind, Set<RowKey>> note : all.keys().entrySet()) {
                    writeKeys(json, note.getKey().name().toLowerCase(Locale.ROOT), note.getValue());
                }
                json.writeEndObject();
            }
        });
    }

    private static void writeKeys(JsonGenerator json, String field, Collection<RowKey> keys) throws IOException {
        Map<TableName, List<String>> tables = new LinkedHashMap<>();
        keys.forEach(key ->
                tables.computeIfAbsent(key.table(), unused -> new ArrayList<>()).add(key.text()));
        json.writeObjectFieldStart(field);
        for (Map.Entry<TableName, List<String>> table : tables.entrySet()) {
            JsonText.writeStrings(json, table.getKey().toString(), table.getValue());
        }
        json.writeEndObject();
    }
}
