package io.blockdb.postgres.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.rows.JsonText;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.columns.SourceColumn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * A table's definition in PostgreSQL's catalog. It reflects every operation that can change rows without logical
 * decoding reporting them, such as a table rewrite. If two definitions are equal, or the later one
 * {@linkplain #isContinuedBy continues} the earlier, the stream has every change between them.
 *
 * @param columns the columns that logical replication sends, in order
 * @param lastNumber the highest {@code attnum} ever assigned, which reveals a column that was added and dropped again
 * @param key the names of the key columns, in index order. Empty if the table has no usable key
 * @param files a digest of the relfilenodes, the columns added with a default, the partition links and the primary
 *     key's OID
 * @param labels the OID and {@code xmin} of each label of the table's enum types
 * @param composites a digest of the attributes of the table's composite types; empty if it has none
 */
public record SourceDefinition(
        List<Column> columns, int lastNumber, List<String> key, String files, List<String> labels, String composites) {

    /** The lowest OID of user-defined types. Their OIDs can change in a restore, unlike the OIDs of built-in types. */
    public static final long FIRST_USER_TYPE = 16_384;

    /**
     * The OIDs of bigint, smallint, integer, text and varchar. These types print a value alike, so converting a key
     * column among them leaves record keys unchanged.
     */
    private static final Set<Long> PLAIN_TYPES = Set.of(20L, 21L, 23L, 25L, 1043L);

    /**
     * A column of the table.
     *
     * @param number the column's {@code attnum}
     * @param type the OID of the column's type
     */
    public record Column(int number, String name, long type) {}

    /**
     * Returns whether a later definition differs at most by new enum labels and appended all-null columns, so that the
     * table needs no comparison.
     */
    public boolean isContinuedBy(SourceDefinition later) {
        int added = later.columns.size() - columns.size();
        return added >= 0
                && later.lastNumber - lastNumber == added
                && later.columns.subList(0, columns.size()).equals(columns)
                // Accept only built-in types: a user-defined type may bring its own default, or change by itself.
                && later.columns.stream()
                        .skip(columns.size())
                        .allMatch(column -> column.number() > lastNumber && column.type() < FIRST_USER_TYPE)
                && later.key.equals(key)
                && later.files.equals(files)
                && later.composites.equals(composites)
                && Set.copyOf(later.labels).containsAll(labels);
    }

    public List<SourceColumn> numberedColumns() {
        return columns.stream()
                .map(column -> new SourceColumn(column.number(), column.name()))
                .toList();
    }

    /**
     * Returns this definition with the column numbers of {@code other}, matched by column name. A column that
     * {@code other} lacks gets the number 0.
     */
    public SourceDefinition numberedAs(SourceDefinition other) {
        List<Column> renumbered = columns.stream()
                .map(column -> new Column(other.numberOf(column.name()), column.name(), column.type()))
                .toList();
        return new SourceDefinition(renumbered, other.lastNumber, key, files, labels, composites);
    }

    /** Returns whether this definition has more than half of the column names of {@code other}. */
    public boolean resembles(SourceDefinition other) {
        long shared = other.columns.stream()
                .filter(column -> numberOf(column.name()) != SourceColumn.NO_NUMBER)
                .count();
        return 2 * shared > other.columns.size();
    }

    /**
     * Returns whether both definitions have the same column types in the same order, and the same column names in any
     * order.
     */
    public boolean hasShapeOf(SourceDefinition other) {
        return types().equals(other.types())
                && other.columns.stream().allMatch(column -> numberOf(column.name()) != SourceColumn.NO_NUMBER);
    }

    public List<Long> types() {
        return columns.stream().map(Column::type).toList();
    }

    public boolean hasColumn(String name) {
        return columns.stream().anyMatch(column -> column.name().equals(name));
    }

    private int numberOf(String name) {
        return columns.stream()
                .filter(column -> column.name().equals(name))
                .mapToInt(Column::number)
                .findFirst()
                .orElse(SourceColumn.NO_NUMBER);
    }

    /** Returns the index in {@link #columns} of each key column, in key order. */
    public List<Integer> keyPositions() {
        List<String> names = columns.stream().map(Column::name).toList();
        return key.stream().map(names::indexOf).toList();
    }

    /**
     * Returns whether both definitions give rows the same record keys: their key columns match by name or by number,
     * and have types that print values alike.
     */
    public boolean hasKeyOf(SourceDefinition other) {
        return (key.equals(other.key) || ofKey(Column::number).equals(other.ofKey(Column::number)))
                && ofKey(SourceDefinition::printedAs).equals(other.ofKey(SourceDefinition::printedAs));
    }

    private <T> List<T> ofKey(Function<Column, T> property) {
        return keyPositions().stream().map(columns::get).map(property).toList();
    }

    private static long printedAs(Column column) {
        return PLAIN_TYPES.contains(column.type()) || column.type() >= FIRST_USER_TYPE ? 0 : column.type();
    }

    public String toJson() {
        byte[] text = JsonTree.write(json -> {
            json.writeArrayFieldStart("columns");
            for (Column column : columns) {
                json.writeStartObject();
                json.writeNumberField("number", column.number());
                json.writeStringField("name", column.name());
                json.writeNumberField("type", column.type());
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeNumberField("last_number", lastNumber);
            JsonText.writeStrings(json, "key", key);
            json.writeStringField("files", files);
            JsonText.writeStrings(json, "labels", labels);
            json.writeStringField("composites", composites);
        });
        return new String(text, UTF_8);
    }

    public static SourceDefinition parse(ResponseFields json) throws IOException {
        List<Column> columns = new ArrayList<>();
        for (ResponseFields column : SourceCatalog.objects(json, "columns")) {
            columns.add(parseColumn(column));
        }
        return new SourceDefinition(
                columns,
                (int) json.number("last_number"),
                json.items("key", String.class),
                json.text("files"),
                json.items("labels", String.class),
                json.text("composites"));
    }

    static Column parseColumn(ResponseFields json) throws IOException {
        return new Column((int) json.number("number"), json.text("name"), json.number("type"));
    }
}
