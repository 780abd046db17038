package io.blockdb.hibernate.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.Key;
import io.blockdb.proof.Sha256;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An SQL table whose rows are recorded in the ledger, as Hibernate's mapping describes it. Columns are identified by
 * their field names in a ledger record.
 *
 * <p>Thread-safe.
 */
public final class RecordedTable {
    private static final System.Logger LOG = System.getLogger(RecordedTable.class.getName());

    private final Product product;
    private final String name;
    private final String sql;
    private final Map<String, String> columns;
    private final List<String> key;
    private final @Nullable Owner owner;
    private final Details details;

    /**
     * The cached reader for this table. It is created on first use, because it needs the database's catalogue, and an
     * application may create its schema after Hibernate has started.
     */
    private volatile @Nullable TableReader reader;

    /**
     * Describes the entity that owns the collection stored in this table.
     *
     * @param columns the columns of the collection table that hold the owner's id, in the order of the owner table's
     *     {@link RecordedTable#key()}
     * @param tables the tables that may hold the owner's row. There are several with table-per-class inheritance
     */
    public record Owner(List<String> columns, List<RecordedTable> tables) {}

    /**
     * What the mapping says about reading a table, beyond the names of its columns.
     *
     * @param lobs the columns whose values Hibernate binds as a {@code Blob} or {@code Clob}
     * @param formerlyOmitted the recorded columns that release 0.6.0 omitted, because their names suggest a secret
     * @param live the SQL condition that a row is not soft-deleted, or null if all rows are recorded
     */
    public record Details(
            Set<String> lobs,
            Set<String> formerlyOmitted,
            @Nullable String live) {}

    /**
     * Creates the description of a table, without accessing the database.
     *
     * @param name the name of the ledger table
     * @param sql the table's identifier in SQL statements
     * @param columns maps the field name of each recorded column to its identifier in SQL statements
     * @param key the columns by which Hibernate identifies a row; empty for a collection table without such columns
     * @param owner the owning entity of a collection table; null for an entity's table
     */
    public RecordedTable(
            Product product,
            String name,
            String sql,
            Map<String, String> columns,
            List<String> key,
            @Nullable Owner owner,
            Details details) {
        this.product = product;
        this.name = name;
        this.sql = sql;
        this.columns = columns;
        this.key = key;
        this.owner = owner;
        this.details = details;
    }

    public String name() {
        return name;
    }

    public Map<String, String> columns() {
        return columns;
    }

    public List<String> key() {
        return key;
    }

    /** Returns whether a locking query that finds no row blocks inserts of nearby keys, as InnoDB's gap locks do. */
    public boolean locksAbsentRows() {
        return product == Product.MYSQL;
    }

    /** Returns whether PostgreSQL's row-level security may hide rows of this table from the connection's user. */
    public boolean hasHiddenRows(Queries queries) throws SQLException {
        return new TableCatalog(product, queries, sql).hasRowSecurity();
    }

    /** Returns the physical table that a connection reaches under this table's name. The table need not exist. */
    public Location location(Queries queries) throws SQLException {
        return queries.list("SELECT " + Location.expressions(product, sql), List.of(), row -> Location.read(row, 1))
                .get(0);
    }

    /** Returns whether a connection reaches a read-only copy of this table, such as a replica's. */
    public boolean isReadOnly(Queries queries) throws SQLException {
        return queries.list(product.readOnlyQuery(), List.of(), row -> row.getBoolean(1))
                .contains(true);
    }

    /**
     * Takes PostgreSQL's advisory lock for one record of this table, until the transaction ends. It orders the writers
     * of a record that merges several rows, without blocking updates of the owning entity.
     *
     * @param wait whether to wait for another holder, instead of returning false
     */
    public boolean lockRecord(Queries queries, String recordKey, boolean wait) throws SQLException {
        long id = ByteBuffer.wrap(Sha256.create().digest((name + "/" + recordKey).getBytes(UTF_8)))
                .getLong();
        return queries.list(
                        wait ? "SELECT true FROM pg_advisory_xact_lock(?)" : "SELECT pg_try_advisory_xact_lock(?)",
                        List.of((statement, index) -> statement.setLong(index, id)),
                        row -> row.getBoolean(1))
                .contains(true);
    }

    public Key recordKey(String text) {
        return Key.of(name, text);
    }

    public TableReader reader(Queries queries) throws SQLException {
        TableReader known = reader;
        if (known == null) {
            known = describe(queries);
            reader = known;
        }
        return known;
    }

    private TableReader describe(Queries queries) throws SQLException {
        TableCatalog catalog = new TableCatalog(product, queries, sql);
        List<Column> described = catalog.describe(columns, details.lobs);
        boolean hasXmin = catalog.hasXmin();
        List<String> primary = catalog.primaryKey().stream()
                .map(column ->
                        key.stream().filter(column::equalsIgnoreCase).findAny().orElse(column))
                .toList();
        boolean hasKey = !key.isEmpty() && primary.size() == key.size() && key.containsAll(primary);
        boolean exact = described.stream()
                .allMatch(
                        column -> !key.contains(column.name()) || column.type().canBeKey());
        if (owner == null || (hasKey && exact)) {
            return new TableReader(
                    product, sql, described, hasKey ? primary : key, hasKey, List.of(), details, hasXmin);
        }
        if (!catalog.hasIndexOn(owner.columns)) {
            LOG.log(
                    Level.WARNING,
                    "Create an index on " + owner.columns + " of " + sql
                            + ". Without one, BlockDB scans this table for each"
                            + " change of a collection, which also makes SERIALIZABLE transactions fail");
        }
        // All rows of an owner form one record. Order that record's key columns like those of the owner's table, so
        // that it has the same key as the owner's record.
        RecordedTable first = owner.tables.get(0);
        List<String> ofOwner = first.reader(queries).keyColumns().stream()
                .map(column -> owner.columns.get(first.key.indexOf(column)))
                .toList();
        return new TableReader(product, sql, described, ofOwner, false, owner.tables, details, hasXmin);
    }
}
