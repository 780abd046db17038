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
 * Turns the rows of one table into keys and values. The stream, the copy and the check all use it. So it is the only
 * place where columns are left out and keys are hashed.
 */
public final class RowFormat {

    /** Leaves room below a server's limit for columns that are too short to be hashed. */
    static final int VALUE_BYTES_MAX = 4_000_000;

    private static final int DIGEST_LENGTH = 100;

    /** Stands for a value that only a comparison can find. An older value might give a row that never existed. */
    private static final String UNKNOWN = "{\"$unknown\":\"not in the log\"}";

    private final List<Column> columns;
    private final List<String> names;
    private final List<String> labels;
    private final List<UnaryOperator<String>> converters = new ArrayList<>();
    private final TypeConverters types;
    private final ColumnFilter filter;
    private final int[] key;

    /** The members of a record. */
    private final List<String> members;

    /** @param type the id of its type */
    public record Column(String name, long type) {}

    /**
     * The value of a record.
     *
     * @param hashed whether a column was replaced by its hash
     * @param incomplete whether a column is unknown
     */
    public record Value(byte[] json, boolean hashed, boolean incomplete) {}

    public RowFormat(List<Column> columns, List<String> keyColumns, TypeConverters types, ColumnFilter filter)
            throws SQLException {
        this.columns = columns;
        this.types = types;
        this.filter = filter;
        names = columns.stream().map(Column::name).toList();
        members = IntStream.range(0, names.size())
                .filter(i -> !filter.omits(i))
                .mapToObj(names::get)
                .toList();
        labels = names.stream().map(name -> JsonText.quote(name) + ':').toList();
        key = keyColumns.stream().mapToInt(names::indexOf).toArray();
        for (Column column : columns) {
            converters.add(types.of(column.type()));
        }
    }

    /** The columns of a definition as the log describes them. */
    public static List<Column> columnsOf(SourceDefinition definition) {
        return definition.columns().stream()
                .map(column -> new Column(column.name(), column.type()))
                .toList();
    }

    /** How many cells a row has. */
    public int width() {
        return names.size();
    }

    /** PostgreSQL's texts of the key's columns. They are for queries, and must not be stored. */
    List<String> keyTexts(List<Cell> row) {
        return IntStream.of(key).mapToObj(column -> row.get(column).text()).toList();
    }

    public String key(List<Cell> row) {
        return filter.key(RowKeys.join(keyTexts(row)));
    }

    /** Whether a row has an enum label that its type no longer has. */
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

    /** @param earlier the fields of the row before the update, for its unchanged cells */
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
        // A character has at most three bytes.
        boolean shrunk = 3 * characters > VALUE_BYTES_MAX && shrink(row, fields);
        return new Value(join(fields), hashed || shrunk, incomplete);
    }

    /** The record of a row of which only the key is known. */
    public byte[] keyOnly(List<Cell> row) {
        List<Cell> cells = new ArrayList<>(Collections.nCopies(row.size(), Cell.UNCHANGED));
        IntStream.of(key).forEach(column -> cells.set(column, row.get(column)));
        return value(cells, Map.of()).json();
    }

    /** Hashes the longest fields until the record fits. Returns false if it fits as it is. */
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
     * Whether a record is a row. It may have hashes for long columns: which ones depends on the row's past.
     *
     * @param value that of the row
     * @param appendedNulls whether the record may lack last columns that are null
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

    /** Whether a value is a record with more members at its end, which are all null. */
    public static boolean lacksOnlyNulls(byte[] stored, byte[] value) {
        int shared = stored.length - 1;
        if (shared < 1 || shared >= value.length || stored[shared] != '}' || Arrays.mismatch(stored, value) != shared) {
            return false;
        }
        // Without its comma, the rest is an object of the appended members.
        byte[] rest = Arrays.copyOfRange(value, shared == 1 ? 0 : shared, value.length);
        boolean atMember = shared == 1 || rest[0] == ',';
        rest[0] = '{';
        Map<String, String> appended = JsonText.fields(rest);
        return atMember
                && JsonText.countFields(stored) + appended.size() == JsonText.countFields(value)
                && Set.copyOf(appended.values()).equals(Set.of("null"));
    }

    /** False for a record from before a column was appended. */
    public boolean hasAllColumns(byte[] stored) {
        return JsonText.countFields(stored) >= members.size();
    }

    /** The row of a record from before columns were appended; null if the record is something else. */
    public byte @Nullable [] withAppendedNulls(byte @Nullable [] stored) {
        Map<String, String> fields = new LinkedHashMap<>(JsonText.fields(stored));
        if (stored == null || Collections.indexOfSubList(members, List.copyOf(fields.keySet())) != 0) {
            return null;
        }
        members.forEach(member -> fields.putIfAbsent(member, "null"));
        byte[] row = JsonText.object(fields).getBytes(UTF_8);
        return lacksOnlyNulls(stored, row) ? row : null;
    }

    public static boolean isIncomplete(byte[] stored) {
        return new String(stored, UTF_8).contains(UNKNOWN)
                && JsonText.fields(stored).containsValue(UNKNOWN);
    }

    /** Takes a record's unknown values from a row. The others stay, because the row may be older than the record. */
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
