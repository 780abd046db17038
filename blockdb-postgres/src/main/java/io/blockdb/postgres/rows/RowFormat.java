package io.blockdb.postgres.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.rows.JsonText;
import io.blockdb.client.rows.RowKeys;
import io.blockdb.postgres.columns.ColumnFilter;
import io.blockdb.postgres.source.SourceDefinition;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the rows of one table into record keys and JSON values. The replication stream, table comparisons and the
 * consistency check all use it, so it is the only place where columns are excluded and keys are hashed.
 */
public final class RowFormat {

    /**
     * The record size above which the largest columns are replaced by their hashes. It leaves a margin below the
     * server's limit for columns that are too short to be hashed.
     */
    static final int VALUE_BYTES_MAX = 4_000_000;

    private static final int DIGEST_LENGTH = 100;

    /**
     * The placeholder for a column value that only a table comparison can supply. Substituting an older value could
     * produce a row that never existed.
     */
    private static final String UNKNOWN = "{\"$unknown\":\"not in the log\"}";

    private final List<Column> columns;
    private final List<String> names;
    private final List<String> labels;
    private final List<UnaryOperator<String>> converters = new ArrayList<>();
    private final TypeConverters types;
    private final ColumnFilter filter;
    private final int[] key;

    /** The names of the columns that are not excluded, which are the JSON fields of a record. */
    private final List<String> fieldNames;

    /**
     * A column as pgoutput describes it.
     *
     * @param type the OID of the column's type
     */
    public record Column(String name, long type) {}

    /**
     * A row converted to the value of its record.
     *
     * @param hashed whether a column was replaced by its hash
     * @param incomplete whether a column has the placeholder for an unknown value
     */
    public record Value(byte[] json, boolean hashed, boolean incomplete) {}

    public RowFormat(List<Column> columns, List<String> keyColumns, TypeConverters types, ColumnFilter filter)
            throws SQLException {
        this.columns = columns;
        this.types = types;
        this.filter = filter;
        names = columns.stream().map(Column::name).toList();
        fieldNames = IntStream.range(0, names.size())
                .filter(i -> !filter.omits(i))
                .mapToObj(names::get)
                .toList();
        labels = names.stream().map(name -> JsonText.quote(name) + ':').toList();
        key = keyColumns.stream().mapToInt(names::indexOf).toArray();
        for (Column column : columns) {
            converters.add(types.of(column.type()));
        }
    }

    /** Returns a definition's columns in the form in which pgoutput describes them. */
    public static List<Column> columnsOf(SourceDefinition definition) {
        return definition.columns().stream()
                .map(column -> new Column(column.name(), column.type()))
                .toList();
    }

    /** Returns the number of cells in a row, including excluded columns. */
    public int width() {
        return names.size();
    }

    /**
     * Returns the values of the key columns in PostgreSQL's text format. They are never hashed, so they are for queries
     * and must not be stored as they are.
     */
    List<String> keyTexts(List<Cell> row) {
        return IntStream.of(key).mapToObj(column -> row.get(column).text()).toList();
    }

    public String key(List<Cell> row) {
        return filter.key(RowKeys.join(keyTexts(row)));
    }

    /** Returns whether a row contains an enum label that its type no longer has. */
    public boolean hasUnknownLabel(List<Cell> row) {
        for (int i = 0; i < row.size(); i++) {
            if (columns.get(i).type() >= SourceDefinition.FIRST_USER_TYPE
                    && row.get(i).kind() == Cell.Kind.TEXT
                    && types.hasUnknownLabel(converters.get(i), row.get(i).text())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Converts a row into the JSON value of its record.
     *
     * @param earlier the record's fields before an update, which supply the unchanged TOAST values. A value that is
     *     missing there becomes unknown
     */
    public Value value(List<Cell> row, Map<String, String> earlier) {
        String[] fields = new String[row.size()];
        long characters = 0;
        boolean hashed = false;
        boolean incomplete = false;
        for (int i = 0; i < fields.length; i++) {
            Cell cell = row.get(i);
            if (filter.omits(i)) {
                fields[i] = "";
            } else if (filter.obscures(i)) {
                fields[i] = UNKNOWN;
                incomplete = true;
            } else if (cell.kind() == Cell.Kind.UNCHANGED) {
                fields[i] = earlier.getOrDefault(names.get(i), UNKNOWN);
                incomplete |= fields[i].equals(UNKNOWN);
            } else {
                fields[i] = json(i, cell);
                hashed |= cell.kind() == Cell.Kind.HASHED;
            }
            characters += fields[i].length();
        }
        // Count bytes only if the record may be too large: a char takes at most three bytes in UTF-8.
        boolean shrunk = 3 * characters > VALUE_BYTES_MAX && shrink(row, fields);
        return new Value(join(fields), hashed || shrunk, incomplete);
    }

    /**
     * Returns the record for a row of which only the key is known. All other columns have the placeholder for an
     * unknown value.
     */
    public byte[] keyOnly(List<Cell> row) {
        List<Cell> cells = new ArrayList<>(Collections.nCopies(row.size(), Cell.UNCHANGED));
        IntStream.of(key).forEach(column -> cells.set(column, row.get(column)));
        return value(cells, Map.of()).json();
    }

    /** Replaces the longest fields by their hashes until the record fits. Returns false if it already fits. */
    private boolean shrink(List<Cell> row, String[] fields) {
        int[] bytes = Stream.of(fields)
                .mapToInt(field -> field.getBytes(UTF_8).length)
                .toArray();
        long excess = IntStream.of(bytes).asLongStream().sum()
                + String.join(",", labels).getBytes(UTF_8).length
                - VALUE_BYTES_MAX;
        boolean tooLarge = excess > 0;
        List<Integer> longestFirst = IntStream.range(0, fields.length)
                .filter(i -> row.get(i).kind() == Cell.Kind.TEXT && bytes[i] > DIGEST_LENGTH)
                .boxed()
                .sorted(Comparator.comparingInt(i -> -bytes[i]))
                .toList();
        for (int i = 0; excess > 0 && i < longestFirst.size(); i++) {
            int column = longestFirst.get(i);
            excess -= bytes[column] - DIGEST_LENGTH;
            fields[column] = row.get(column).digest();
        }
        return tooLarge;
    }

    private String json(int column, Cell cell) {
        return cell.kind() == Cell.Kind.TEXT ? converters.get(column).apply(cell.text()) : cell.text();
    }

    private byte[] join(String[] fields) {
        StringBuilder json = new StringBuilder(256).append('{');
        for (int i = 0; i < fields.length; i++) {
            if (!fields[i].isEmpty()) {
                json.append(json.length() > 1 ? "," : "").append(labels.get(i)).append(fields[i]);
            }
        }
        return json.append('}').toString().getBytes(UTF_8);
    }

    /**
     * Returns whether a stored record represents this row. The record may have hashes for any long columns, because
     * which ones are hashed depends on the row's history.
     *
     * @param value the row, converted by {@link #value}
     * @param appendedNulls whether the record may lack trailing columns that are null
     */
    public boolean isRecordOf(List<Cell> row, Value value, byte[] stored, boolean appendedNulls) {
        if (Arrays.equals(value.json(), stored)) {
            return true;
        }
        Map<String, String> found = JsonText.fields(stored);
        String[] fields = new String[row.size()];
        for (int i = 0; i < fields.length; i++) {
            String json = filter.omits(i) ? "" : json(i, row.get(i));
            String digest =
                    json.getBytes(UTF_8).length > DIGEST_LENGTH ? row.get(i).digest() : json;
            fields[i] = digest.equals(found.get(names.get(i))) ? digest : json;
        }
        byte[] expected = join(fields);
        return Arrays.equals(expected, stored) || (appendedNulls && lacksOnlyNulls(stored, expected));
    }

    /**
     * Returns whether {@code value} consists of the stored record plus one or more appended fields that are all null.
     */
    public static boolean lacksOnlyNulls(byte[] stored, byte[] value) {
        int shared = stored.length - 1;
        if (shared < 1 || shared >= value.length || stored[shared] != '}' || Arrays.mismatch(stored, value) != shared) {
            return false;
        }
        // Parse the remainder as an object of the appended fields, by replacing its leading comma with a brace.
        byte[] rest = Arrays.copyOfRange(value, shared == 1 ? 0 : shared, value.length);
        boolean atMember = shared == 1 || rest[0] == ',';
        rest[0] = '{';
        Map<String, String> appended = JsonText.fields(rest);
        return atMember
                && JsonText.countFields(stored) + appended.size() == JsonText.countFields(value)
                && Set.copyOf(appended.values()).equals(Set.of("null"));
    }

    /**
     * Returns whether a stored record has as many fields as this format. It has fewer if it predates an appended
     * column.
     */
    public boolean hasAllColumns(byte[] stored) {
        return JsonText.countFields(stored) >= fieldNames.size();
    }

    /**
     * Returns a stored record with a null field added for each column that was appended since the record was written.
     * Returns null if the record's fields are not a proper prefix of this format's fields.
     */
    public byte @Nullable [] withAppendedNulls(byte @Nullable [] stored) {
        Map<String, String> fields = new LinkedHashMap<>(JsonText.fields(stored));
        if (stored == null || Collections.indexOfSubList(fieldNames, List.copyOf(fields.keySet())) != 0) {
            return null;
        }
        fieldNames.forEach(member -> fields.putIfAbsent(member, "null"));
        byte[] row = JsonText.object(fields).getBytes(UTF_8);
        return lacksOnlyNulls(stored, row) ? row : null;
    }

    public static boolean isIncomplete(byte[] stored) {
        return new String(stored, UTF_8).contains(UNKNOWN)
                && JsonText.fields(stored).containsValue(UNKNOWN);
    }

    /**
     * Returns a stored record with its unknown values filled in from a row. The other values are kept, because the row
     * may be older than the record.
     */
    public Value fill(byte[] stored, List<Cell> row) {
        Map<String, String> known = JsonText.fields(stored);
        List<Cell> cells = new ArrayList<>();
        for (int i = 0; i < row.size(); i++) {
            String field = known.get(names.get(i));
            cells.add(field == null ? Cell.NULL : field.equals(UNKNOWN) ? row.get(i) : Cell.UNCHANGED);
        }
        return value(cells, known);
    }
}
