package io.blockdb.service;

import io.blockdb.access.Principal;
import io.blockdb.db.Revision;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A ledger entry as returned by a read. A transaction's own uncommitted write has the sequence -1, and neither a block
 * nor an author.
 *
 * @param revision the entry's key and value
 * @param ledger the id of the entry's ledger, in hex
 * @param place the block that contains the entry; null unless the read's {@link EntryDetail} includes it
 * @param author who wrote the entry; null unless the read's {@link EntryDetail} includes it
 */
public record Entry(
        Revision revision,
        String ledger,
        @Nullable BlockRef place,
        @Nullable Author author) {
    /**
     * The author of an entry.
     *
     * @param id the author string as stored in the ledger: a principal's id, optionally with an end user, or an
     *     arbitrary string; empty if none was recorded
     * @param name the principal's name; null if the id names no principal, or if the caller may not see the name
     */
    public record Author(String id, @Nullable String name) {
        /** Returns the author for a stored author string, with its principal's name looked up in the replica. */
        public static Author of(String id, Replica replica) throws IOException {
            String writer = io.blockdb.base.Author.parse(id).principal();
            Principal principal = writer.isEmpty() ? null : replica.principals().find(writer);
            return new Author(id, principal == null ? null : principal.name());
        }
    }

    /**
     * Returns the block that contains this entry. The entry must be committed, and have been read with at least
     * {@link EntryDetail#PLACE}.
     */
    public BlockRef requirePlace() {
        return Objects.requireNonNull(place, "the entry was read without its block");
    }
}
