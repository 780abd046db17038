package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.find.SortField;
import io.blockdb.db.find.UniqueClaims;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives batch validation access to the unique indexes as of all applied blocks, including blocks that readers do not
 * see yet. A <i>claim</i> is an encoded combination of field values that a put occupies in a unique index.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
public interface UniqueIndexes {
    /**
     * The definition of a unique index.
     *
     * @param sequence the sequence of the entry in {@code _indexes} that created the index
     * @param claims extracts a value's keys in this index
     */
    record UniqueIndex(IndexesTable.Entry entry, long sequence, UniqueClaims claims) {
        public UniqueIndex(IndexesTable.Entry entry, long sequence) {
            this(entry, sequence, new UniqueClaims(SortField.parse(entry.fields())));
        }
    }

    /** The key and sequence of a put whose value has a given key (a claim) in a unique index. */
    record Claimant(byte[] key, long sequence) {}

    /** Returns the unique indexes of a table, in the order in which they were created. */
    List<UniqueIndex> of(TableName table) throws IOException;

    /**
     * Returns the newest put with a sequence below {@code before} whose value has the given key (claim) in a unique
     * index, or null if there is none. Puts whose values were erased may be omitted.
     */
    @Nullable
    Claimant newest(UniqueIndex index, byte[] claim, long before) throws IOException;
}
