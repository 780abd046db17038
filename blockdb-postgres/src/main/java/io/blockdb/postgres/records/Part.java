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
 * A source transaction or a table comparison, or as much of one as fits into a batch. Each part gets a <i>transaction
 * record</i> in the connector's transaction table.
 *
 * @param position the connector's position after this part
 * @param key the key of the transaction record
 * @param number the part's number within its transaction or comparison, from 1
 * @param complete whether this is the last part
 * @param details further fields of the transaction record, as JSON by field name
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

    /** The kind of a part that writes rows as they were before a transaction, where the records differed from them. */
    public static final String MIGRATION = "migration";

    /** The kind of a transaction record which says that a table has a new definition or name, or is now in doubt. */
    public static final String SCHEMA = "schema";

    public static final String DROPPED = "dropped";

    /**
     * The kind of the transaction record that notes the upgrade from release 0.3.0. Entries before it have no
     * attribution marks.
     */
    public static final String TAKEOVER = "takeover";

    /**
     * The maximum number of rows in a part. This limit and {@link #WEIGHT_MAX} leave space in a batch for the position,
     * the transaction record and a logical decoding message.
     */
    public static final int ROWS_MAX = WriteLimits.BATCH_OPERATIONS - 10;

    public static final int WEIGHT_MAX = 7_000_000;

    /** Returns an estimate of the bytes that the part takes in a batch. */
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

    /**
     * Returns the keys whose current records determine what is written: each row's key, and its key before the part.
     */
    public Stream<RowKey> keysToRead() {
        return Stream.concat(rows.stream().map(RowWrite::key), rows.stream().map(RowWrite::origin));
    }

    /**
     * Returns the key of a transaction record: {@code EPOCH/LSN/PART} with fixed-width numbers, so that keys sort in
     * WAL order.
     */
    public static String key(FollowState state, long lsn, long number) {
        return padded(state.epoch(), 4) + "/" + HexFormat.of().withUpperCase().toHexDigits(lsn) + "/"
                + padded(number, 8);
    }

    /**
     * Returns the key of a transaction record that belongs to no source transaction, such as a gap. It sorts after the
     * parts that the position includes, and before the next one.
     *
     * @param serial distinguishes several records at one position, also across restarts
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
