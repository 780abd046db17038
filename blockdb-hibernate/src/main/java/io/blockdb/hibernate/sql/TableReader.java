package io.blockdb.hibernate.sql;

import io.blockdb.client.rows.RowKeys;
import io.blockdb.hibernate.sql.Product.Lock;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The queries for one table. A record stands for one row, or, in a collection's table without a primary key, for all
 * rows of an owner.
 *
 * <p>Immutable.
 */
public final class TableReader {
    /** How many selectors share a query. */
    private static final int BATCH = 200;

    private final Product product;
    private final String table;
    private final List<Column> columns;
    private final Map<String, Column> byName;
    private final List<Column> key;
    private final boolean keyIsPrimary;
    private final List<RecordedTable> owners;
    private final String select;

    /**
     * @param key the columns that make a record's key
     * @param owners the tables of the owners, if a record has all rows of one; otherwise empty
     */
    TableReader(
            Product product,
            String table,
            List<Column> columns,
            List<String> key,
            boolean keyIsPrimary,
            List<RecordedTable> owners) {
        this.product = product;
        this.table = table;
        this.columns = columns;
        this.byName = columns.stream().collect(Collectors.toMap(Column::name, column -> column));
        this.key = key.stream().map(this::column).toList();
        this.keyIsPrimary = keyIsPrimary;
        this.owners = owners;
        this.select = "SELECT " + joined(columns, Column::expression) + " FROM " + table;
    }

    private Column column(String name) {
        return Objects.requireNonNull(byName.get(name), name);
    }

    private static String joined(List<Column> columns, Function<Column, String> text) {
        return columns.stream().map(text).collect(Collectors.joining(", "));
    }

    List<String> keyColumns() {
        return key.stream().map(Column::name).toList();
    }

    /** Whether a record has all rows of an owner. */
    public boolean isByOwner() {
        return !owners.isEmpty();
    }

    /**
     * The tables in which a lock on the row with a record's key protects that record. Empty if its own row is locked.
     */
    public List<RecordedTable> owners() {
        return owners;
    }

    /** Selects the rows of the record with these texts in its key. */
    public Selector selector(List<String> texts) {
        Map<String, Parameter> values = new HashMap<>();
        for (int i = 0; i < key.size(); i++) {
            values.put(key.get(i).name(), key.get(i).parameter(texts.get(i)));
        }
        return new Selector(values);
    }

    /** The texts in a record's key. Empty if no row can have them. */
    public Optional<List<String>> parse(String recordKey) {
        return RowKeys.split(recordKey, key.size())
                .filter(texts -> IntStream.range(0, key.size())
                        .allMatch(i -> key.get(i).type().accepts(texts.get(i))));
    }

    /** @param selectors they must all name the same columns */
    public List<Row> read(Queries queries, Collection<Selector> selectors, Lock lock) throws SQLException {
        List<Selector> all = List.copyOf(selectors);
        List<Row> rows = new ArrayList<>();
        for (int from = 0; from < all.size(); from += BATCH) {
            rows.addAll(readBatch(queries, all.subList(from, Math.min(all.size(), from + BATCH)), lock));
        }
        return rows;
    }

    private List<Row> readBatch(Queries queries, List<Selector> selectors, Lock lock) throws SQLException {
        List<Column> by = columns.stream()
                .filter(column -> selectors.get(0).values().containsKey(column.name()))
                .toList();
        if (by.size() != selectors.get(0).values().size()) {
            throw new IllegalStateException("cannot select rows of " + table + " by "
                    + selectors.get(0).values().keySet() + ", because only " + byName.keySet() + " are recorded");
        }
        List<Parameter> parameters = new ArrayList<>();
        StringJoiner tuples = new StringJoiner(", ");
        StringJoiner equalities = new StringJoiner(" AND ");
        for (Selector selector : selectors) {
            StringJoiner tuple = by.size() > 1 ? new StringJoiner(", ", "(", ")") : new StringJoiner("");
            for (Column column : by) {
                Parameter value = Objects.requireNonNull(selector.values().get(column.name()));
                parameters.add(value);
                tuple.add(column.placeholder(value));
                equalities.add(column.sql() + " = " + column.placeholder(value));
            }
            tuples.add(tuple.toString());
        }
        String condition =
                selectors.size() == 1 ? equalities.toString() : "(" + joined(by, Column::sql) + ") IN (" + tuples + ")";
        // InnoDB locks each row that it scans, and would scan the whole of a small table.
        String hint = product == Product.MYSQL && keyIsPrimary && by.containsAll(key) ? " FORCE INDEX (PRIMARY)" : "";
        return queries.list(select + hint + " WHERE " + condition + product.clause(lock), parameters, this::row);
    }

    private Row row(ResultSet result) throws SQLException {
        Map<String, String> fields = new LinkedHashMap<>();
        for (Column column : columns) {
            fields.put(column.name(), column.type().json(result, fields.size() + 1));
        }
        return new Row(keyTexts(result, columns), fields);
    }

    private List<String> keyTexts(ResultSet result, List<Column> selected) throws SQLException {
        List<String> texts = new ArrayList<>();
        for (Column column : key) {
            texts.add(Objects.requireNonNull(column.type().text(result, selected.indexOf(column) + 1)));
        }
        return texts;
    }

    /** The records that these rows make, by their keys. The rows must include all of each owner. */
    public Map<String, Row> records(List<Row> rows) {
        Map<String, Row> records = new LinkedHashMap<>();
        rows.stream()
                .collect(Collectors.groupingBy(Row::recordKey, LinkedHashMap::new, Collectors.toList()))
                .forEach((recordKey, ofKey) -> records.put(
                        recordKey, (isByOwner() ? Row.merged(ofKey, keyColumns()) : ofKey.get(0)).fitted()));
        return records;
    }

    /**
     * The texts of the next records' keys, in the database's order. It is empty at the end.
     *
     * @param after null for the first ones
     */
    public List<List<String>> nextKeys(Queries queries, @Nullable List<String> after, int limit) throws SQLException {
        List<Parameter> parameters = new ArrayList<>();
        StringJoiner conditions = new StringJoiner(" AND ");
        key.forEach(column -> conditions.add(column.sql() + " IS NOT NULL"));
        if (after != null) {
            conditions.add(following(after, 0, parameters));
        }
        // Without other names for the selected texts, ORDER BY would sort those.
        String selected = IntStream.range(0, key.size())
                .mapToObj(i -> key.get(i).expression() + " AS blockdb_key_" + i)
                .collect(Collectors.joining(", "));
        String sql = "SELECT " + selected + " FROM " + table + " WHERE " + conditions
                + (isByOwner() ? " GROUP BY " + joined(key, Column::sql) : "")
                + " ORDER BY " + joined(key, Column::sortKey) + " LIMIT " + limit;
        return queries.list(sql, parameters, result -> keyTexts(result, key));
    }

    /**
     * The condition for the keys after a given one, from one of its columns on. MySQL would use no index for
     * {@code (a, b) > (?, ?)}.
     */
    private String following(List<String> texts, int place, List<Parameter> parameters) {
        String column = key.get(place).sortKey();
        Parameter value = key.get(place).parameter(texts.get(place));
        String greater = column + " > " + value.placeholder();
        parameters.add(value);
        if (place == key.size() - 1) {
            return greater;
        }
        parameters.add(value);
        return column + " >= " + value.placeholder() + " AND (" + greater + " OR ("
                + following(texts, place + 1, parameters) + "))";
    }
}
