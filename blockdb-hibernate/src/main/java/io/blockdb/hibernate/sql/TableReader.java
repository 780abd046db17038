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
 * Builds and runs the queries that read one recorded SQL table, and converts the rows to ledger records. A record
 * normally represents one row. In a collection table without a primary key, it represents all rows of one owning
 * entity.
 *
 * <p>Immutable.
 */
public final class TableReader {
    /** The maximum number of selectors that are combined into one query. */
    private static final int SELECTORS_PER_QUERY = 200;

    private final Product product;
    private final String table;
    private final List<Column> columns;
    private final Map<String, Column> byName;
    private final List<Column> key;
    private final boolean keyIsPrimary;
    private final List<RecordedTable> owners;
    private final String select;

    /**
     * Creates a reader for a table whose column types are known.
     *
     * @param key the columns that make up a record's key
     * @param owners the tables of the owning entities if each record merges all rows of one owner; otherwise empty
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

    /**
     * Returns whether each record merges all collection rows of one owning entity, instead of representing a single
     * row.
     */
    public boolean isByOwner() {
        return !owners.isEmpty();
    }

    /**
     * Returns the tables of the owning entities, if records merge all rows of an owner. Such a record is protected by
     * locking the owner's row, which has the same key. The list is empty if each record is protected by locking its own
     * row.
     */
    public List<RecordedTable> owners() {
        return owners;
    }

    /** Returns a selector for the rows of one record, given the string forms of its key columns. */
    public Selector selector(List<String> texts) {
        Map<String, Parameter> values = new HashMap<>();
        for (int i = 0; i < key.size(); i++) {
            values.put(key.get(i).name(), key.get(i).parameter(texts.get(i)));
        }
        return new Selector(values);
    }

    /**
     * Splits a record key into the string forms of its columns. Returns an empty optional if no row of this table could
     * have that key.
     */
    public Optional<List<String>> parse(String recordKey) {
        return RowKeys.split(recordKey, key.size())
                .filter(texts -> IntStream.range(0, key.size())
                        .allMatch(i -> key.get(i).type().accepts(texts.get(i))));
    }

    /**
     * Reads the rows that match any of the selectors, with the given locking mode.
     *
     * @param selectors the conditions, which must all refer to the same columns
     */
    public List<Row> read(Queries queries, Collection<Selector> selectors, Lock lock) throws SQLException {
        List<Selector> all = List.copyOf(selectors);
        List<Row> rows = new ArrayList<>();
        for (int from = 0; from < all.size(); from += SELECTORS_PER_QUERY) {
            rows.addAll(readBatch(queries, all.subList(from, Math.min(all.size(), from + SELECTORS_PER_QUERY)), lock));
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
        // Force the primary key index. MySQL may otherwise scan all of a small table, and InnoDB locks every row that
        // it scans.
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

    /**
     * Converts rows to ledger records, keyed by record key. If records merge the rows of an owner, the list must
     * contain all rows of each owner.
     */
    public Map<String, Row> records(List<Row> rows) {
        Map<String, Row> records = new LinkedHashMap<>();
        rows.stream()
                .collect(Collectors.groupingBy(Row::recordKey, LinkedHashMap::new, Collectors.toList()))
                .forEach((recordKey, ofKey) -> records.put(
                        recordKey, (isByOwner() ? Row.merged(ofKey, keyColumns()) : ofKey.get(0)).fitted()));
        return records;
    }

    /**
     * Returns the next page of record keys in the database's sort order, each as the string forms of its columns
     * (keyset pagination). The list is empty at the end of the table.
     *
     * @param after the last key of the previous page, or null for the first page
     */
    public List<List<String>> nextKeys(Queries queries, @Nullable List<String> after, int limit) throws SQLException {
        List<Parameter> parameters = new ArrayList<>();
        StringJoiner conditions = new StringJoiner(" AND ");
        key.forEach(column -> conditions.add(column.sql() + " IS NOT NULL"));
        if (after != null) {
            conditions.add(greaterThanKey(after, 0, parameters));
        }
        // Alias the selected expressions. Otherwise ORDER BY could sort by their string forms instead of by the
        // columns.
        String selected = IntStream.range(0, key.size())
                .mapToObj(i -> key.get(i).expression() + " AS blockdb_key_" + i)
                .collect(Collectors.joining(", "));
        String sql = "SELECT " + selected + " FROM " + table + " WHERE " + conditions
                + (isByOwner() ? " GROUP BY " + joined(key, Column::sql) : "")
                + " ORDER BY " + joined(key, Column::sortKey) + " LIMIT " + limit;
        return queries.list(sql, parameters, result -> keyTexts(result, key));
    }

    /**
     * Returns the SQL condition that a row's key is greater than the given key, comparing the columns from
     * {@code firstColumn} onwards, and appends its parameters. The comparison is expanded because MySQL would use no
     * index for {@code (a, b) > (?, ?)}.
     */
    private String greaterThanKey(List<String> texts, int firstColumn, List<Parameter> parameters) {
        String column = key.get(firstColumn).sortKey();
        Parameter value = key.get(firstColumn).parameter(texts.get(firstColumn));
        String greater = column + " > " + value.placeholder();
        parameters.add(value);
        if (firstColumn == key.size() - 1) {
            return greater;
        }
        parameters.add(value);
        return column + " >= " + value.placeholder() + " AND (" + greater + " OR ("
                + greaterThanKey(texts, firstColumn + 1, parameters) + "))";
    }
}
