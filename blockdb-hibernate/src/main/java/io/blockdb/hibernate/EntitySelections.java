package io.blockdb.hibernate;

import io.blockdb.client.rows.RowKeys;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.client.rows.RowSelection;
import io.blockdb.db.JsonObjects;
import io.blockdb.hibernate.mapping.EntityLayout;
import io.blockdb.hibernate.mapping.RecordedMapping;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.TableReader;
import io.blockdb.records.Records;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the ledger records of one entity type by id. A record whose key is the id is read directly. The rows of a
 * collection are matched by the columns that hold their owner's id, because the id may come last in their keys, or not
 * be part of them.
 *
 * <p>Immutable.
 */
record EntitySelections(EntityLayout layout, List<Table> tables) {
    /** A table of the entity, with the order of its key columns, which only the SQL database's catalogue has. */
    record Table(EntityLayout.Part part, TableReader reader) {
        String name() {
            return part.table().name();
        }

        List<String> idColumns() {
            return part.idColumns();
        }

        boolean isKeyedById() {
            return Set.copyOf(reader.keyColumns()).equals(Set.copyOf(idColumns()));
        }

        String keyOf(List<String> id) {
            return RowKeys.join(reader.keyColumns().stream()
                    .map(column -> id.get(idColumns().indexOf(column)))
                    .toList());
        }
    }

    /**
     * What a reader may see of an entity.
     *
     * @param selections empty if the reader's tenant has never owned the entity's id
     * @param omitted the tables that are left out, because the tenant of their rows is unknown
     */
    record Visible(List<RowSelection> selections, List<String> omitted) {
        /** Returns a page's warnings, followed by one for each omitted table. */
        List<String> warnings(List<String> ofPage) {
            return Stream.concat(
                            ofPage.stream(),
                            omitted.stream()
                                    .map(table ->
                                            "Table " + table + ": Rows are left out, because their tenant is unknown."))
                    .toList();
        }
    }

    /** Describes an entity type. This borrows a connection to the SQL database, so cache the result. */
    static EntitySelections of(RecordedMapping mapping, Class<?> type, RowOutbox source) {
        EntityLayout layout = new EntityLayout(mapping, type);
        return source.transact(
                "read the keys of the tables of " + type.getName(),
                connection -> new EntitySelections(layout, describe(layout, new Queries(connection, 0))));
    }

    private static List<Table> describe(EntityLayout layout, Queries queries) throws SQLException {
        List<Table> tables = new ArrayList<>();
        for (EntityLayout.Part part : layout.parts()) {
            tables.add(new Table(part, part.table().reader(queries)));
        }
        return tables;
    }

    /** Returns the selections of one entity, starting with its own tables. */
    List<RowSelection> select(Object entityId) {
        List<String> id = components(entityId);
        List<RowSelection> selections = new ArrayList<>();
        Map<String, List<Table>> byOwner = new LinkedHashMap<>();
        for (Table table : tables) {
            if (table.isKeyedById()) {
                selections.add(new RowSelection(table.name(), table.keyOf(id), "", ""));
            } else {
                byOwner.computeIfAbsent(table.name(), unused -> new ArrayList<>())
                        .add(table);
            }
        }
        // Several collections of one entity can share a table, such as an account's sent and received payments.
        byOwner.forEach((name, collections) -> selections.add(new RowSelection(
                name,
                null,
                collections.stream().map(table -> isOwner(table, id)).collect(Collectors.joining(" or ")),
                keyPart(collections, id))));
        return selections;
    }

    /** Restricts an entity's selections to the versions that belong to the calling thread's tenant. */
    Visible visible(List<RowSelection> selections, Function<String, Records<Map<String, @Nullable Object>>> records) {
        boolean hasTenants = tables.stream().anyMatch(table -> table.part.tenantColumn() != null);
        EntityLayout.Tenant tenant = hasTenants ? layout.currentTenant().orElse(null) : null;
        if (tenant == null) {
            return new Visible(selections, List.of());
        }
        TenantPeriods periods = tenant.column() == null ? null : new TenantPeriods(tenant, selections, records);
        if (periods != null && !periods.hasOwnPeriod()) {
            return new Visible(List.of(), List.of());
        }
        List<RowSelection> shown = new ArrayList<>();
        List<String> omitted = new ArrayList<>();
        for (RowSelection selection : selections) {
            RowSelection restricted = restrict(selection, tenant, periods);
            if (restricted == null) {
                omitted.add(selection.table());
            } else {
                shown.add(restricted);
            }
        }
        return new Visible(shown, omitted);
    }

    /**
     * Restricts one selection to a tenant, or returns null if the tenant of its rows is unknown.
     *
     * @param periods null if the entity belongs to no tenant
     */
    private @Nullable RowSelection restrict(
            RowSelection selection, EntityLayout.Tenant tenant, @Nullable TenantPeriods periods) {
        if (periods != null && periods.isSource(selection)) {
            return selection.restricted((time, sequence, removal, value) -> periods.showsOwn(time, sequence));
        }
        EntityLayout.Part part = tables.stream()
                .filter(table -> table.name().equals(selection.table()))
                .findFirst()
                .orElseThrow()
                .part;
        String column = part.tenantColumn();
        if (column != null
                && tenant.id() != null
                && selection.key() == null
                && part.table().columns().containsKey(column)) {
            return ofTenant(selection, column, tenant.id().toString());
        } else if (periods == null) {
            return column == null ? selection : null;
        }
        return periods.isSoleOwner()
                ? selection.restricted(
                        (time, sequence, removal, value) -> periods.showsDependent(time, sequence, removal))
                : null;
    }

    /**
     * Restricts a collection of entities that name their own tenant. The condition also selects the change that moves a
     * row to another tenant, so the value is checked too.
     */
    private static RowSelection ofTenant(RowSelection collection, String column, String tenant) {
        return new RowSelection(
                collection.table(),
                null,
                "(" + collection.where() + ") and " + equalTo(column, tenant),
                collection.keyPart(),
                (time, sequence, removal, value) -> value == null
                        || tenant.equals(
                                Objects.toString(JsonObjects.parse(value).get(column), null)));
    }

    /** Returns the names of the entity's ledger tables, in the order of its selections. */
    List<String> tableNames() {
        return Stream.concat(tables.stream().filter(Table::isKeyedById), tables.stream())
                .map(Table::name)
                .distinct()
                .toList();
    }

    /** Returns the string form of each component of an id, or of the id that a record key stands for. */
    private List<String> components(Object id) {
        Table own = tables.get(0);
        boolean isKey = id instanceof String && !layout.hasStringId();
        List<String> texts = isKey ? List.of() : layout.texts(id);
        String key = isKey ? id.toString() : own.keyOf(texts);
        List<String> inKeyOrder = own.reader
                .parse(key)
                .orElseThrow(() -> new IllegalArgumentException("no row of " + own.name() + " can have the key '" + key
                        + "': its key columns are " + own.reader.keyColumns()));
        return own.idColumns().stream()
                .map(column -> inKeyOrder.get(own.reader.keyColumns().indexOf(column)))
                .toList();
    }

    private static String isOwner(Table table, List<String> id) {
        return IntStream.range(0, id.size())
                .mapToObj(i -> equalTo(table.idColumns().get(i), id.get(i)))
                .collect(Collectors.joining(" and ", "(", ")"));
    }

    private static String equalTo(String column, String text) {
        return literals(text).stream()
                .map(literal -> quoted(column) + " = " + literal)
                .collect(Collectors.joining(" or ", "(", ")"));
    }

    /**
     * Returns the query literals for the JSON values that a column with this string form may have. A literal of another
     * type than the column's matches nothing.
     */
    private static List<String> literals(String text) {
        if (text.matches("-?[0-9]{1,100}(\\.[0-9]{1,100})?")) {
            return List.of(text, quoted(text));
        } else if (text.equals("t") || text.equals("f")) {
            return List.of(Boolean.toString(text.equals("t")), quoted(text));
        } else if (text.matches("\\d{4}-\\d\\d-\\d\\d [\\d:.]+(\\+00)?")) {
            return List.of(quoted(text.replace(' ', 'T').replace("+00", "+00:00")), quoted(text));
        }
        return List.of(quoted(text));
    }

    private static String quoted(String text) {
        return '"' + text.replace("\"", "\"\"") + '"';
    }

    /** Returns a string that the keys of all matching rows contain, or an empty string if there is none. */
    private static String keyPart(List<Table> collections, List<String> id) {
        boolean inKeys = collections.stream()
                .allMatch(table ->
                        table.reader.keyColumns().contains(table.idColumns().get(0)));
        return inKeys && id.get(0).matches("[\\w.-]{1,100}") ? id.get(0) : "";
    }
}
