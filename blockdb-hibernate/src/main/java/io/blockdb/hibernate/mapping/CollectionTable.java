package io.blockdb.hibernate.mapping;

import io.blockdb.hibernate.sql.Parameter;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.metamodel.mapping.CollectionPart;
import org.hibernate.metamodel.mapping.PluralAttributeMapping;
import org.hibernate.persister.collection.CollectionPersister;
import org.jspecify.annotations.Nullable;

/**
 * A recorded SQL table that Hibernate writes when it flushes a collection. It is either the collection's own table, or
 * the table of the associated entities in a one-to-many association.
 *
 * @param elements the associated entities' table in a one-to-many association; null if the collection has its own table
 * @param restricted whether an SQL restriction limits the collection to some of its owner's rows
 * @param cascades whether the database deletes the rows together with their owner (ON DELETE CASCADE)
 */
public record CollectionTable(
        CollectionPersister collection,
        RecordedTable table,
        @Nullable EntityTable elements,
        boolean restricted,
        boolean cascades) {

    /** Returns the foreign key columns that hold the id of the collection's owning entity. */
    static List<String> ownerColumns(CollectionPersister collection) {
        return MappedValues.columnsOf(
                collection.getAttributeMapping().getKeyDescriptor().getKeyPart());
    }

    /**
     * Returns the columns by which Hibernate identifies one row in a collection's own table: the owner's id, plus the
     * index or the element. The list is empty if each row has a generated id instead.
     */
    static List<String> keyColumns(CollectionPersister collection) {
        if (collection.getAttributeMapping().getIdentifierDescriptor() != null) {
            return List.of();
        }
        List<String> columns = new ArrayList<>(ownerColumns(collection));
        columns.addAll(MappedValues.columnsOf(distinguishingPart(collection)));
        return columns.stream().distinct().toList();
    }

    private static CollectionPart distinguishingPart(CollectionPersister collection) {
        PluralAttributeMapping attribute = collection.getAttributeMapping();
        return isByIndex(collection) ? attribute.getIndexDescriptor() : attribute.getElementDescriptor();
    }

    private static boolean isByIndex(CollectionPersister collection) {
        CollectionPart index = collection.getAttributeMapping().getIndexDescriptor();
        return !collection.isOneToMany()
                && index != null
                && MappedValues.columnsOf(index).size() == index.getJdbcTypeCount();
    }

    /**
     * Returns true if the rows of one owner are distinguished by a list index or map key, and false if they are
     * distinguished by the element.
     */
    public boolean isByIndex() {
        return isByIndex(collection);
    }

    /** Returns a selector for all rows of the collection that belongs to the entity with the given id. */
    public Selector rowsOf(Object owner, SharedSessionContractImplementor session) {
        return new Selector(MappedValues.of(
                collection.getAttributeMapping().getKeyDescriptor().getKeyPart(), owner, session));
    }

    /**
     * Returns a selector for the row of one member of a collection.
     *
     * @param owner the id of the entity that owns the collection
     * @param member the list index or map key if {@link #isByIndex} is true, and otherwise the element
     */
    public Selector row(Object owner, Object member, SharedSessionContractImplementor session) {
        if (elements != null) {
            return elements.row(elements.entity().getIdentifier(member, session), session);
        }
        int base = isByIndex()
                ? collection.getAttributeMapping().getIndexMetadata().getListIndexBase()
                : 0;
        Map<String, Parameter> values =
                MappedValues.of(distinguishingPart(collection), base > 0 ? (Integer) member + base : member, session);
        values.putAll(rowsOf(owner, session).values());
        return new Selector(values);
    }
}
