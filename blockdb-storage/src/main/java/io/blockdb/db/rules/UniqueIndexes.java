package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.find.SortField;
import io.blockdb.db.find.UniqueClaims;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The unique indexes after all applied blocks, published or not.
 *
 * <p>Threading: the committer only.
 */
public interface UniqueIndexes {
    /**
     * A unique index.
     *
     * @param sequence of the entry that declares it
     */
    record UniqueIndex(IndexesTable.Entry entry, long sequence, UniqueClaims claims) {
        public UniqueIndex(IndexesTable.Entry entry, long sequence) {
            this(entry, sequence, new UniqueClaims(SortField.parse(entry.fields())));
        }
    }

    /** A put whose value has a claim. */
    record Claimant(byte[] key, long sequence) {}

    /** The unique indexes of a table, in the order of their declarations. */
    List<UniqueIndex> of(TableName table) throws IOException;

    /** The newest put with a claim and a sequence below {@code before}, or null. Erased values may be left out. */
    @Nullable
    Claimant newest(UniqueIndex index, byte[] claim, long before) throws IOException;
}
