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
 * A recorded table that a collection writes: its own, or that of the entities in a one-to-many association.
 *
 * @param elements null unless the table is that of the elements
 * @param restricted whether the collection has only some of its owner's rows
 * @param cascades whether the database deletes its rows with their owner
 */
public record CollectionTable(
        CollectionPersister collection,
        RecordedTable table,
        @Nullable EntityTable elements,
        boolean restricted,
        boolean cascades) {

    /** The columns that have the owner's id. */
    static List<String> ownerColumns(CollectionPersister collection) {
        return MappedValues.columnsOf(
                collection.getAttributeMapping().getKeyDescriptor().getKeyPart());
    }

    /**
     * The columns by which Hibernate deletes one row of a collection's own table; empty if each row has a generated id.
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

    /** Whether a position or a map's key tells the rows of an owner apart. Otherwise the element does. */
    public boolean isByIndex() {
        return isByIndex(collection);
    }

    /** Selects all rows of an owner. */
    public Selector rowsOf(Object owner, SharedSessionContractImplementor session) {
        return new Selector(MappedValues.of(
                collection.getAttributeMapping().getKeyDescriptor().getKeyPart(), owner, session));
    }

    /** @param member an index or an element, as {@link #isByIndex} says */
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
