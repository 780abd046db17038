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
import java.util.function.ToIntFunction;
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

    /**
     * PostgreSQL's condition that the current transaction, or one of its subtransactions, has written a visible row.
     * The row's xmin has only 32 bits, so it is expanded to the first transaction id at or after the current one. A
     * visible row whose writer is still in progress, or is too new for the snapshot, can only be our own. The upper
     * bound excludes older ids, which that expansion moves far into the future. A query that has waited for a row lock
     * can return a version newer than its snapshot, and may then mistake it for our own.
     */
    private static final String IS_OWN = ("CASE WHEN # < txid_snapshot_xmax(txid_current_snapshot())"
                    + " THEN txid_status(#) = 'in progress'"
                    + " ELSE # < txid_snapshot_xmax(txid_current_snapshot()) + 1000000 END")
            .replace(
                    "#",
                    "txid_current_if_assigned()"
                            + " + ((CAST(CAST(xmin AS text) AS bigint) - txid_current_if_assigned()) & 4294967295)");

    /** What a query selects about the origin of each row. Each step costs the database a few percent of an update. */
    public enum Provenance {
        NONE,
        /** The row's {@linkplain Row#location location}. */
        LOCATION,
        /** The location, and whether the reading transaction has {@linkplain Row#own written} the row. */
        LOCATION_AND_WRITER
    }

    private final Product product;
    private final String table;
    private final List<Column> columns;
    private final Map<String, Column> byName;
    private final List<Column> key;
    private final boolean keyIsPrimary;
    private final List<RecordedTable> owners;
    private final RecordedTable.Details details;
    private final boolean hasXmin;

    /** The SELECT and FROM clauses for each provenance. */
    private final Map<Provenance, String> select;

    /** Whether release 0.6.0 recorded some column of this table differently, or not at all. */
    private final boolean hasFormer;

    /** The position of each column's first expression in the result of {@link #select}, counting from 1. */
    private final Map<String, Integer> positions = new HashMap<>();

    /** The position of the first expression after the columns. */
    private final int trailer;

    /**
     * Creates a reader for a table whose column types are known.
     *
     * @param key the columns that make up a record's key
     * @param owners the tables of the owning entities if each record merges all rows of one owner; otherwise empty
     * @param hasXmin whether queries can read PostgreSQL's system column {@code xmin}
     */
    TableReader(
            Product product,
            String table,
            List<Column> columns,
            List<String> key,
            boolean keyIsPrimary,
            List<RecordedTable> owners,
            RecordedTable.Details details,
            boolean hasXmin) {
        this.product = product;
        this.table = table;
        this.columns = columns;
        this.byName = columns.stream().collect(Collectors.toMap(Column::name, column -> column));
        this.key = key.stream().map(this::column).toList();
        this.keyIsPrimary = keyIsPrimary;
        this.owners = owners;
        this.details = details;
        this.hasXmin = hasXmin;
        this.hasFormer = !details.formerlyOmitted().isEmpty()
                || columns.stream().anyMatch(column -> column.formerType() != null);
        StringJoiner selected = new StringJoiner(", ");
        int position = 1;
        for (Column column : columns) {
            positions.put(column.name(), position);
            boolean large = column.large() && !key.contains(column.name());
            selected.add(large ? LargeValues.expressions(column, !owners.isEmpty()) : column.expression());
            position += large ? 2 : 1;
        }
        this.trailer = position;
        String located = "SELECT " + selected + ", " + Location.expressions(product, table);
        this.select = Map.of(
                Provenance.NONE, "SELECT " + selected + " FROM " + table,
                Provenance.LOCATION, located + " FROM " + table,
                Provenance.LOCATION_AND_WRITER, located + (hasXmin ? ", " + IS_OWN : "") + " FROM " + table);
    }

    private Column column(String name) {
        return Objects.requireNonNull(byName.get(name), name);
    }

    private static String joined(List<Column> columns, Function<Column, String> text) {
        return columns.stream().map(text).collect(Collectors.joining(", "));
    }

    public List<String> keyColumns() {
        return key.stream().map(Column::name).toList();
    }

    /**
     * Returns whether the database tells which rows the reading transaction has {@linkplain Row#own written}, as
     * PostgreSQL does for tables. The writers of a merged record then {@linkplain RecordedTable#lockRecord lock the
     * record} instead of its owner.
     */
    public boolean knowsOwnRows() {
        return hasXmin;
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
    public List<Row> read(Queries queries, Collection<Selector> selectors, Lock lock, Provenance provenance)
            throws SQLException {
        List<Selector> all = List.copyOf(selectors);
        List<Row> rows = new ArrayList<>();
        for (int from = 0; from < all.size(); from += SELECTORS_PER_QUERY) {
            List<Selector> batch = all.subList(from, Math.min(all.size(), from + SELECTORS_PER_QUERY));
            rows.addAll(readBatch(queries, batch, lock, provenance));
        }
        return rows;
    }

    private List<Row> readBatch(Queries queries, List<Selector> selectors, Lock lock, Provenance provenance)
            throws SQLException {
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
        String live = details.live() == null ? "" : " AND " + details.live();
        return queries.list(
                select.get(provenance) + hint + " WHERE " + condition + live + product.clause(lock),
                parameters,
                result -> row(queries, result, lock, provenance));
    }

    private Row row(Queries queries, ResultSet result, Lock lock, Provenance provenance) throws SQLException {
        List<String> keyTexts = keyTexts(result, this::position);
        Map<String, String> fields = new LinkedHashMap<>();
        for (Column column : columns) {
            fields.put(
                    column.name(),
                    column.large() && !key.contains(column)
                            ? LargeValues.json(
                                    column,
                                    queries,
                                    result,
                                    position(column),
                                    sha256 -> pieces(queries, column, keyTexts, sha256, lock))
                            : column.type().json(result, position(column)));
        }
        Location location = provenance == Provenance.NONE ? null : Location.read(result, trailer);
        boolean own = provenance == Provenance.LOCATION_AND_WRITER && hasXmin && result.getBoolean(trailer + 2);
        Row row = new Row(keyTexts, fields, null, location, own);
        return hasFormer ? row.with(fields, row.with(formerFields(result, fields), null)) : row;
    }

    private int position(Column column) {
        return Objects.requireNonNull(positions.get(column.name()));
    }

    /** Returns the fields that release 0.6.0 recorded for the current row. */
    private Map<String, String> formerFields(ResultSet result, Map<String, String> fields) throws SQLException {
        Map<String, String> former = new LinkedHashMap<>(fields);
        for (Column column : columns) {
            if (key.contains(column)) {
                continue;
            }
            if (details.formerlyOmitted().contains(column.name())) {
                former.remove(column.name());
            } else if (column.formerType() != null) {
                former.put(column.name(), column.formerType().json(result, position(column) + 1));
            }
        }
        return former;
    }

    /**
     * Returns the pieces of a binary value in MySQL. If its row was read under a lock, so are they, or else InnoDB
     * would take them from the transaction's snapshot.
     *
     * @param sha256 distinguishes the value from the others with the same record key; empty if there are none
     */
    private LargeValues.Pieces pieces(Queries queries, Column column, List<String> keyTexts, String sha256, Lock lock) {
        List<Parameter> parameters = new ArrayList<>();
        StringJoiner conditions = new StringJoiner(" AND ");
        for (int i = 0; i < key.size(); i++) {
            Parameter value = key.get(i).parameter(keyTexts.get(i));
            parameters.add(value);
            conditions.add(key.get(i).sql() + " = " + value.placeholder());
        }
        if (!sha256.isEmpty()) {
            parameters.add((statement, index) -> statement.setString(index, sha256));
            conditions.add("SHA2(" + column.sql() + ", 256) = ?");
        }
        String source = " FROM " + table + (keyIsPrimary ? " FORCE INDEX (PRIMARY)" : "") + " WHERE " + conditions
                + " LIMIT 1" + product.clause(lock == Lock.NONE ? Lock.NONE : Lock.HELD);
        return offset -> queries.bytes(
                "SELECT SUBSTRING(" + column.sql() + ", " + (offset + 1) + ", " + LargeValues.PIECE_BYTES + ")"
                        + source,
                parameters);
    }

    private List<String> keyTexts(ResultSet result, ToIntFunction<Column> position) throws SQLException {
        List<String> texts = new ArrayList<>();
        for (Column column : key) {
            texts.add(Objects.requireNonNull(column.type().text(result, position.applyAsInt(column))));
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
        return queries.list(sql, parameters, result -> keyTexts(result, column -> key.indexOf(column) + 1));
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
