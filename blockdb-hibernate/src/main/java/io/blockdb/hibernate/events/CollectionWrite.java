package io.blockdb.hibernate.events;

import io.blockdb.hibernate.mapping.CollectionTable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.persister.collection.CollectionPersister;

/**
 * Predicts which rows Hibernate is about to write when it flushes one collection. The prediction uses the same methods
 * of the collection as Hibernate's own flush actions. A <i>member</i> identifies one row of the collection: it is an
 * index or map key if {@link CollectionTable#isByIndex} is true, and otherwise an element.
 *
 * @param changed the members whose rows will be updated or deleted
 * @param inserted the members whose rows will be inserted, or updated to new values
 */
record CollectionWrite(Extent extent, List<Object> changed, List<Object> inserted) {
    static final CollectionWrite ANY = new CollectionWrite(Extent.ANY, List.of(), List.of());

    /** Specifies which existing rows of the collection the flush updates or deletes. */
    enum Extent {
        /** Only the rows of the members listed in {@code changed} are affected. */
        LISTED,
        /** Any of the collection's existing rows may be affected, and it is not known which. */
        ANY,
        /** All existing rows of the collection's owner are removed. */
        ALL
    }

    /**
     * A Hibernate collection, and the session state that determines how it is flushed.
     *
     * @param wasEmpty whether the collection was empty when it was loaded or last flushed
     * @param filtered whether an enabled Hibernate filter may hide some of the collection's rows
     */
    record State(PersistentCollection<?> collection, boolean wasEmpty, boolean filtered) {}

    boolean isEmpty() {
        return extent == Extent.LISTED && changed.isEmpty() && inserted.isEmpty();
    }

    boolean onlyInserts() {
        return extent == Extent.LISTED && changed.isEmpty();
    }

    static CollectionWrite ofRemove(CollectionTable table, State state) {
        return new CollectionWrite(removed(table, state), List.of(), List.of());
    }

    private static Extent removed(CollectionTable table, State state) {
        if (state.wasEmpty || table.collection().isInverse()) {
            return Extent.LISTED;
        }
        return table.restricted() ? Extent.ANY : Extent.ALL;
    }

    static CollectionWrite ofRecreate(CollectionTable table, State state) {
        return withAllMembers(table, state.collection, Extent.LISTED);
    }

    private static CollectionWrite withAllMembers(
            CollectionTable table, PersistentCollection<?> collection, Extent extent) {
        List<Object> members = new ArrayList<>();
        Iterator<?> entries = collection.entries(table.collection());
        for (int i = 0; entries.hasNext(); i++) {
            Object entry = entries.next();
            if (collection.entryExists(entry, i)) {
                members.add(member(table, collection, entry, i));
            }
        }
        return of(table, extent, List.of(), members);
    }

    static CollectionWrite ofUpdate(CollectionTable table, State state) {
        PersistentCollection<?> collection = state.collection;
        CollectionPersister persister = table.collection();
        if (!collection.wasInitialized()) {
            return of(table, Extent.LISTED, List.of(), List.of());
        }
        // Hibernate rewrites an emptied or recreated collection in full. The inverse side of an association also writes
        // every element, to set its position.
        if ((collection.empty() && !state.filtered) || collection.needsRecreate(persister) || persister.isInverse()) {
            return withAllMembers(table, collection, removed(table, state));
        }
        List<Object> changed = deleted(table, collection);
        List<Object> inserted = new ArrayList<>();
        Iterator<?> entries = collection.entries(persister);
        for (int i = 0; entries.hasNext(); i++) {
            Object entry = entries.next();
            boolean updated = collection.needsUpdating(entry, i, persister.getAttributeMapping());
            if (updated) {
                changed.add(
                        table.isByIndex()
                                ? member(table, collection, entry, i)
                                : collection.getSnapshotElement(entry, i));
            }
            if (updated || collection.includeInInsert(entry, i, collection, persister.getAttributeMapping())) {
                inserted.add(member(table, collection, entry, i));
            }
        }
        return of(table, Extent.LISTED, changed, inserted);
    }

    private static List<Object> deleted(CollectionTable table, PersistentCollection<?> collection) {
        List<Object> members = new ArrayList<>();
        collection.getDeletes(table.collection(), !table.isByIndex()).forEachRemaining(members::add);
        return members;
    }

    private static Object member(
            CollectionTable table, PersistentCollection<?> collection, Object entry, int position) {
        return table.isByIndex()
                ? collection.getIndex(entry, position, table.collection())
                : collection.getElement(entry);
    }

    /**
     * Creates the prediction from the changed and added members. In a one-to-many association, added members count as
     * changed, because adding an entity updates its existing row.
     */
    private static CollectionWrite of(CollectionTable table, Extent extent, List<Object> changed, List<Object> added) {
        if (table.elements() == null) {
            return new CollectionWrite(extent, changed, added);
        }
        List<Object> all = new ArrayList<>(changed);
        all.addAll(added);
        return new CollectionWrite(extent, all, List.of());
    }
}
