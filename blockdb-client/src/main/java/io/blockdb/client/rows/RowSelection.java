package io.blockdb.client.rows;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Some records of one ledger table, whose history is read together with that of other selections. The Hibernate library
 * describes an entity as one selection for each of its tables and collections.
 *
 * @param key the key of the only selected record; null to select by {@code where}
 * @param where the condition, in query syntax, that a selected value satisfies; empty for all records
 * @param keyPart a string that the key of each selected record contains, or an empty string. It only saves reading
 *     values
 * @param visibility decides which versions the reader may see; null for all
 */
public record RowSelection(
        String table,
        @Nullable String key,
        String where,
        String keyPart,
        @Nullable Visibility visibility) {
    /** Decides for each version of a selected record whether the reader may see it. */
    public interface Visibility {
        /**
         * Returns whether the version with the given timestamp and sequence number is visible.
         *
         * @param removal whether the version is a delete, or has a value that does not satisfy the condition
         * @param value the stored value; null for a delete, or if it was erased
         */
        boolean shows(Instant time, long sequence, boolean removal, byte @Nullable [] value);
    }

    /** Creates a selection whose versions are all visible. */
    public RowSelection(String table, @Nullable String key, String where, String keyPart) {
        this(table, key, where, keyPart, null);
    }

    /** Returns a copy that hides the versions which the reader may not see. */
    public RowSelection restricted(Visibility restriction) {
        return new RowSelection(table, key, where, keyPart, restriction);
    }
}
