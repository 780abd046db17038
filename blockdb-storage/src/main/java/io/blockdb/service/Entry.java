package io.blockdb.service;

import io.blockdb.access.Principal;
import io.blockdb.db.Revision;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An entry that was read. An entry that a transaction has yet to commit has the sequence -1, and neither a place nor an
 * author.
 *
 * @param revision its key and value
 * @param ledger the id of its ledger in hex
 * @param place its block; null unless the {@link EntryDetail} includes it
 * @param author who wrote it; null unless the {@link EntryDetail} includes it
 */
public record Entry(
        Revision revision,
        String ledger,
        @Nullable BlockRef place,
        @Nullable Author author) {
    /**
     * Who wrote an entry.
     *
     * @param id as the ledger has it: the id of a principal, perhaps with an end user, or any text; empty if none was
     *     recorded
     * @param name the name of that principal; null if there is none, or if the caller may not see it
     */
    public record Author(String id, @Nullable String name) {
        /** An author, with the name that the principals have for it. */
        public static Author of(String id, Replica replica) throws IOException {
            String writer = io.blockdb.base.Author.parse(id).principal();
            Principal principal = writer.isEmpty() ? null : replica.principals().find(writer);
            return new Author(id, principal == null ? null : principal.name());
        }
    }

    /** The place of a stored entry that was read with it. */
    public BlockRef requirePlace() {
        return Objects.requireNonNull(place, "the entry was read without its block");
    }
}
