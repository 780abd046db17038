package io.blockdb.hibernate;

import io.blockdb.client.rows.RowKeys;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.client.rows.RowSelection;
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
    record Table(String name, List<String> idColumns, TableReader reader) {
        boolean isKeyedById() {
            return Set.copyOf(reader.keyColumns()).equals(Set.copyOf(idColumns));
        }

        String keyOf(List<String> id) {
            return RowKeys.join(reader.keyColumns().stream()
                    .map(column -> id.get(idColumns.indexOf(column)))
                    .toList());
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
            tables.add(new Table(
                    part.table().name(), part.idColumns(), part.table().reader(queries)));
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
                selections.add(new RowSelection(table.name, table.keyOf(id), "", ""));
            } else {
                byOwner.computeIfAbsent(table.name, unused -> new ArrayList<>()).add(table);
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

    /**
     * Restricts an entity's selections to the versions that belong to the calling thread's tenant. The result is empty
     * if that tenant has never owned the entity's id.
     */
    List<RowSelection> visible(
            List<RowSelection> selections, Function<String, Records<Map<String, @Nullable Object>>> records) {
        EntityLayout.Tenant tenant = layout.currentTenant().orElse(null);
        if (tenant == null) {
            return selections;
        }
        TenantPeriods periods = new TenantPeriods(tenant, selections, records);
        return periods.hasOwnPeriod()
                ? selections.stream().map(each -> each.restricted(periods)).toList()
                : List.of();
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
                .orElseThrow(() -> new IllegalArgumentException("no row of " + own.name + " can have the key '" + key
                        + "': its key columns are " + own.reader.keyColumns()));
        return own.idColumns.stream()
                .map(column -> inKeyOrder.get(own.reader.keyColumns().indexOf(column)))
                .toList();
    }

    private static String isOwner(Table table, List<String> id) {
        return IntStream.range(0, id.size())
                .mapToObj(i -> literals(id.get(i)).stream()
                        .map(literal -> quoted(table.idColumns.get(i)) + " = " + literal)
                        .collect(Collectors.joining(" or ", "(", ")")))
                .collect(Collectors.joining(" and ", "(", ")"));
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
        boolean inKeys =
                collections.stream().allMatch(table -> table.reader.keyColumns().contains(table.idColumns.get(0)));
        return inKeys && id.get(0).matches("[\\w.-]{1,100}") ? id.get(0) : "";
    }
}
