package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.cli.postgres.SqlSession;
import io.blockdb.proof.Sha256;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Turns the rows of one table into keys and values. The stream, the copy and the check all use it. */
final class RowFormat {

    /** Leaves room below a server's limit for columns that are too short to be hashed. */
    static final int VALUE_BYTES_MAX = 4_000_000;

    private static final int KEY_BYTES_MAX = 8_000;
    private static final int DIGEST_LENGTH = 100;

    private final List<String> names;
    private final List<String> labels;
    private final List<UnaryOperator<String>> converters = new ArrayList<>();
    private final int[] key;

    /** @param type the id of its type */
    record Column(String name, long type) {}

    /**
     * The value of a record.
     *
     * @param hashed whether a column was replaced by its hash
     * @param incomplete whether an unchanged column is missing
     */
    record Value(byte[] json, boolean hashed, boolean incomplete) {}

    RowFormat(List<Column> columns, List<String> keyColumns, TypeConverters types) throws SQLException {
        names = columns.stream().map(Column::name).toList();
        labels = names.stream().map(name -> JsonText.quote(name) + ':').toList();
        key = keyColumns.stream().mapToInt(names::indexOf).toArray();
        for (Column column : columns) {
            converters.add(types.of(column.type()));
        }
    }

    String key(List<Cell> row) {
        StringJoiner parts = new StringJoiner("/");
        for (int column : key) {
            String part = row.get(column).text().replace("%", "%25");
            parts.add(key.length > 1 ? part.replace("/", "%2F") : part);
        }
        String text = parts.toString();
        byte[] utf8 = text.getBytes(UTF_8);
        if (utf8.length > KEY_BYTES_MAX) {
            return "%%" + HexFormat.of().formatHex(Sha256.create().digest(utf8));
        }
        return text.isEmpty() ? "%" : text;
    }

    /** A query for all rows, in the order of the bytes of {@link #key}. */
    String sortedQuery(SourceTable table) {
        StringJoiner parts = new StringJoiner(" || '/' || ");
        for (int column : key) {
            String part =
                    "replace(format('%s', " + SqlSession.identifier(names.get(column)) + ") COLLATE \"C\", '%', '%25')";
            parts.add(key.length > 1 ? "replace(" + part + ", '/', '%2F')" : part);
        }
        String order = """
                CASE WHEN octet_length(%1$s) > %2$s THEN '%%%%' || encode(sha256(convert_to(%1$s, 'UTF8')), 'hex')
                ELSE coalesce(nullif(%1$s, ''), '%%') END""".formatted(parts, KEY_BYTES_MAX);
        return "SELECT " + names.stream().map(SqlSession::identifier).collect(Collectors.joining(", "))
                + (table.partitioned() ? " FROM " : " FROM ONLY ") + table.sqlName() + " ORDER BY " + order
                + " COLLATE \"C\"";
    }

    /** @param earlier the fields of the row before the update, for its unchanged cells */
    Value value(List<Cell> row, Map<String, String> earlier) {
        String[] fields = new String[row.size()];
        long characters = 0;
        boolean hashed = false;
        boolean incomplete = false;
        for (int i = 0; i < fields.length; i++) {
            Cell cell = row.get(i);
            fields[i] = cell.kind() == Cell.Kind.UNCHANGED ? earlier.getOrDefault(names.get(i), "") : json(i, cell);
            characters += fields[i].length();
            hashed |= cell.kind() == Cell.Kind.HASHED;
            incomplete |= fields[i].isEmpty();
        }
        // A character has at most three bytes.
        boolean shrunk = 3 * characters > VALUE_BYTES_MAX && shrink(row, fields);
        return new Value(join(fields), hashed || shrunk, incomplete);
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

    /** Whether a record is the row with some long columns hashed. Which ones were hashed depends on the row's past. */
    boolean matchesByHash(List<Cell> row, byte[] stored) {
        Map<String, String> found = JsonText.fields(stored);
        String[] fields = new String[row.size()];
        for (int i = 0; i < fields.length; i++) {
            String json = json(i, row.get(i));
            String digest =
                    json.getBytes(UTF_8).length > DIGEST_LENGTH ? row.get(i).digest() : json;
            fields[i] = digest.equals(found.get(names.get(i))) ? digest : json;
        }
        return Arrays.equals(join(fields), stored);
    }
}
