package io.blockdb.hibernate.events;

import io.blockdb.hibernate.mapping.CollectionTable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.persister.collection.CollectionPersister;

/**
 * The rows that Hibernate is about to write for one collection. It asks the collection the same questions as
 * Hibernate's actions do. A <i>member</i> is an index or an element, as {@link CollectionTable#isByIndex} says.
 *
 * @param changed the members whose rows are updated or deleted
 * @param inserted the members that get a row, or whose row gets new values
 */
record CollectionWrite(Extent extent, List<Object> changed, List<Object> inserted) {
    static final CollectionWrite ANY = new CollectionWrite(Extent.ANY, List.of(), List.of());

    /** Which of the owner's existing rows are written. */
    enum Extent {
        /** Those of the changed members. */
        LISTED,
        /** Any of them may be. */
        ANY,
        /** All of them. */
        ALL
    }

    /**
     * @param wasEmpty whether the collection had no element when it was loaded or last flushed
     * @param filtered whether a filter hides some of its rows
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
        // The inverse side of an association writes the position of each element.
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

    private static Object member(CollectionTable table, PersistentCollection<?> collection, Object entry, int place) {
        return table.isByIndex() ? collection.getIndex(entry, place, table.collection()) : collection.getElement(entry);
    }

    /** The row of an entity exists before it joins an association, so that is a change too. */
    private static CollectionWrite of(CollectionTable table, Extent extent, List<Object> changed, List<Object> added) {
        if (table.elements() == null) {
            return new CollectionWrite(extent, changed, added);
        }
        List<Object> all = new ArrayList<>(changed);
        all.addAll(added);
        return new CollectionWrite(extent, all, List.of());
    }
}
