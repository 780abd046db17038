package io.blockdb.service;

import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A page of the changes between two moments.
 *
 * @param from where the period begins; null if that is before the first entry
 * @param to where it ends
 * @param page the changes
 * @param names for each author of the page as the ledger has it, the name of its principal, if the caller may see it
 */
public record DiffResult(@Nullable DatedCut from, DatedCut to, DiffPage page, Map<String, String> names) {
    /** Computes a page. */
    public interface Pages {
        /** The page of a query whose authors are as the ledger has them. */
        DiffPage read(DiffQuery query) throws IOException;
    }

    /**
     * Reads a page, and translates between the ids and the names of principals.
     *
     * @param named whether the caller may see the name of an author's principal
     * @throws IllegalArgumentException if an empty result may only mean that the author's name is misspelt or hidden
     */
    public static DiffResult read(
            @Nullable DatedCut from,
            DatedCut to,
            DiffQuery query,
            Replica replica,
            Predicate<String> named,
            Pages pages)
            throws IOException {
        List<String> authors = AuthorNames.withIds(query.authors(), replica, named);
        DiffPage page = pages.read(query.by(authors));
        // A program may record any text as the author, so only an empty result shows that a name is wrong.
        if (!authors.isEmpty()
                && !replica.principals().list().isEmpty()
                && authors.stream()
                        .map(author -> Author.parse(author).principal())
                        .noneMatch(id -> id.isEmpty() || Principal.isId(id))
                && query.position() == null
                && findsNothing(page, query, pages)) {
            throw new IllegalArgumentException("the author '" + authors.get(0)
                    + "' is no name that you may see, and no such change records this text as its author or"
                    + " end user: check the spelling, or give the id of 16 lowercase hex digits");
        }
        return new DiffResult(from, to, page, AuthorNames.of(page.changes(), replica, named));
    }

    private static boolean findsNothing(DiffPage first, DiffQuery query, Pages pages) throws IOException {
        for (DiffPage page = first; isEmpty(page); page = pages.read(query.after(page.next()))) {
            if (page.next() == null) {
                return true;
            }
        }
        return false;
    }

    private static boolean isEmpty(DiffPage page) {
        return page.changes().isEmpty()
                && Stream.of(RecordChange.Kind.values())
                        .allMatch(kind -> page.totals().count(kind) == 0);
    }

    /** The beginning of the period for the next page. */
    public @Nullable ReadPoint start() {
        return from == null ? null : from.in(ReadPoint.NOW);
    }
}
