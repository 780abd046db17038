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
 * A table's definition in PostgreSQL's catalog. It shows every event that can change rows without a message in the log.
 * While two definitions are equal, or the later one {@linkplain #isContinuedBy continues} the earlier, the log has
 * every change between them.
 *
 * @param columns those that the log has, in order
 * @param lastNumber the highest number that any column has had. It shows a column that was added and dropped again
 * @param key the names of the key's columns, in the order of the index. Empty if the table has no key
 * @param files a digest of the files, added defaults, partition links and the primary key's id
 * @param labels the id and version of each label of its enum types
 * @param composites a digest of the attributes of its composite types; empty if it has none
 */
public record SourceDefinition(
        List<Column> columns, int lastNumber, List<String> key, String files, List<String> labels, String composites) {

    /** The ids from here on are those of users' types, which a restore changes. */
    public static final long FIRST_USER_TYPE = 16_384;

    /** bigint, smallint, integer, text and varchar. They print a value alike, so a key keeps its text among them. */
    private static final Set<Long> PLAIN_TYPES = Set.of(20L, 21L, 23L, 25L, 1043L);

    /** @param type the id of its type */
    public record Column(int number, String name, long type) {}

    /** Whether only new enum labels and new columns full of nulls lie between this definition and a later one. */
    public boolean isContinuedBy(SourceDefinition later) {
        int added = later.columns.size() - columns.size();
        return added >= 0
                && later.lastNumber - lastNumber == added
                && later.columns.subList(0, columns.size()).equals(columns)
                // A user's type may bring a default or a change of its own.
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

    /** Gives each column the number that its name has in another table. */
    public SourceDefinition numberedAs(SourceDefinition other) {
        List<Column> renumbered = columns.stream()
                .map(column -> new Column(other.numberOf(column.name()), column.name(), column.type()))
                .toList();
        return new SourceDefinition(renumbered, other.lastNumber, key, files, labels, composites);
    }

    /** Whether it has more than half of the column names of another table. */
    public boolean resembles(SourceDefinition other) {
        long shared = other.columns.stream()
                .filter(column -> numberOf(column.name()) != SourceColumn.NO_NUMBER)
                .count();
        return 2 * shared > other.columns.size();
    }

    /** Whether both have the same types in the same order, and the same names in any order. */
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

    /** Where each column of the key is in {@link #columns}. */
    public List<Integer> keyPositions() {
        List<String> names = columns.stream().map(Column::name).toList();
        return key.stream().map(names::indexOf).toList();
    }

    /** Whether both keys have the same columns, by name or by number, and print their values alike. */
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
