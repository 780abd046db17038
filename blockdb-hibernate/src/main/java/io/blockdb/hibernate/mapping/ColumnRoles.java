package io.blockdb.hibernate.mapping;

import java.util.HashSet;
import java.util.Set;
import java.util.function.BiFunction;
import org.hibernate.boot.Metadata;
import org.hibernate.mapping.BasicValue;
import org.hibernate.mapping.Collection;
import org.hibernate.mapping.Column;
import org.hibernate.mapping.Component;
import org.hibernate.mapping.DenormalizedTable;
import org.hibernate.mapping.IndexedCollection;
import org.hibernate.mapping.JoinedSubclass;
import org.hibernate.mapping.PersistentClass;
import org.hibernate.mapping.Selectable;
import org.hibernate.mapping.Table;
import org.hibernate.mapping.ToOne;
import org.hibernate.mapping.Value;
import org.hibernate.type.BasicType;
import org.hibernate.type.descriptor.jdbc.ClobJdbcType;
import org.hibernate.type.descriptor.jdbc.JdbcType;

/**
 * Finds what Hibernate's mapping means by each column, where the column's name and SQL type can mislead: which columns
 * cannot hold a secret, and which hold large objects.
 */
final class ColumnRoles {
    private final Set<String> recordedEntities = new HashSet<>();
    private final BiFunction<Table, Column, String> names;

    /** The booleans, and the foreign keys to ids that are recorded anyway. */
    private final Set<String> harmless = new HashSet<>();

    private final Set<String> lobs = new HashSet<>();

    /**
     * Reads the roles of all mapped columns.
     *
     * @param chosen the entities that are recorded
     * @param names returns the qualified name of a table's column
     */
    ColumnRoles(Metadata metadata, Set<PersistentClass> chosen, BiFunction<Table, Column, String> names) {
        this.names = names;
        chosen.forEach(entity -> recordedEntities.add(entity.getEntityName()));
        for (PersistentClass entity : metadata.getEntityBindings()) {
            visit(entity.getIdentifier());
            entity.getProperties().forEach(property -> visit(property.getValue()));
            entity.getJoins().forEach(join -> join.getProperties().forEach(property -> visit(property.getValue())));
            if (chosen.contains(entity)) {
                entity.getJoins().forEach(join -> add(harmless, join.getKey()));
                if (entity instanceof JoinedSubclass) {
                    add(harmless, entity.getKey());
                }
            }
        }
        for (Collection collection : metadata.getCollectionBindings()) {
            if (chosen.contains(collection.getOwner()) && collection.getReferencedPropertyName() == null) {
                add(harmless, collection.getKey());
            }
            visit(collection.getElement());
            if (collection instanceof IndexedCollection indexed) {
                visit(indexed.getIndex());
            }
        }
    }

    private void visit(Value value) {
        if (value instanceof Component embedded) {
            embedded.getProperties().forEach(property -> visit(property.getValue()));
        } else if (value instanceof ToOne association) {
            if (association.isReferenceToPrimaryKey()
                    && recordedEntities.contains(association.getReferencedEntityName())) {
                add(harmless, value);
            }
        } else if (value instanceof BasicValue && value.getType() instanceof BasicType<?> type) {
            if (Boolean.class.equals(type.getReturnedClass())) {
                add(harmless, value);
            } else if (isBoundAsLob(type.getJdbcType())) {
                add(lobs, value);
            }
        }
    }

    /** A custom dialect can make Hibernate bind a {@code @Lob} as an ordinary string. */
    private static boolean isBoundAsLob(JdbcType type) {
        return type.isLob()
                && !Set.of(
                                ClobJdbcType.STRING_BINDING,
                                ClobJdbcType.STREAM_BINDING_EXTRACTING,
                                ClobJdbcType.MATERIALIZED)
                        .contains(type);
    }

    private void add(Set<String> role, Value value) {
        for (Selectable selectable : value.getSelectables()) {
            if (selectable instanceof Column column) {
                role.add(names.apply(value.getTable(), column));
            }
        }
    }

    /** Returns whether a column is a boolean, or a foreign key to the id of a recorded entity. */
    boolean isHarmless(Table table, Column column) {
        return has(harmless, table, column);
    }

    boolean isLob(Table table, Column column) {
        return has(lobs, table, column);
    }

    /** With a table for each class, an inherited column is mapped in the table of the class that declares it. */
    private boolean has(Set<String> role, Table table, Column column) {
        return role.contains(names.apply(table, column))
                || (table instanceof DenormalizedTable subclass && has(role, subclass.getIncludedTable(), column));
    }
}
