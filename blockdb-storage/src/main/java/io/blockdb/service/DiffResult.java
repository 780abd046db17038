package io.blockdb.service;

import io.blockdb.access.Principal;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.db.diff.AuthorSearch;
import io.blockdb.db.diff.SearchSummary;
import io.blockdb.db.find.ChangedField;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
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
 * @param notes what was searched, and what could not be
 */
public record DiffResult(
        @Nullable DatedCut from, DatedCut to, DiffPage page, Map<String, String> names, SearchNotes notes) {
    /** Computes a page. */
    public interface Pages {
        /** The page of a query. */
        DiffPage read(DiffQuery query) throws IOException;
    }

    /** Computes a page with its warnings. */
    public interface Search {
        /** @param warnings takes those of entries that the filters leave out, in any thread */
        DiffPage read(DiffQuery query, Consumer<String> warnings) throws IOException;
    }

    /**
     * Reads a page, and translates between the ids and the names of principals.
     *
     * @param named whether the caller may see the name of an author's principal
     * @param history as {@code search}, but from the first entry on
     * @throws IllegalArgumentException if an empty result only means that an end user was taken for a principal's id
     */
    public static DiffResult read(
            @Nullable DatedCut from,
            DatedCut to,
            DiffQuery query,
            Replica replica,
            Predicate<String> named,
            Search search,
            Pages history)
            throws IOException {
        AuthorSearch author =
                AuthorSearch.resolve(query.authors(), () -> replica.principals().list(), named);
        List<String> authors = author.authors();
        Set<String> leftOut = new ConcurrentSkipListSet<>();
        DiffPage page = search.read(query.by(authors), leftOut::add);
        Pages pages = asked -> search.read(asked, warning -> {});
        if (authors.size() == 1
                && Principal.isId(authors.get(0))
                && query.position() == null
                && replica.principals().find(authors.get(0)) == null
                && findsNothing(page, query, pages)) {
            refuseEndUser(query.by("/" + authors.get(0)), pages);
        }
        return new DiffResult(
                from,
                to,
                page,
                AuthorNames.of(page.changes(), replica, named),
                new SearchNotes(author.authors(), SearchSummary.of(query, author), author.warnings())
                        .with(List.copyOf(leftOut))
                        .with(unknownField(query, history)));
    }

    private static List<String> unknownField(DiffQuery query, Pages history) throws IOException {
        if (query.changedField().isEmpty()) {
            return List.of();
        }
        DiffPage sample = history.read(DiffQuery.of(query.table())
                .where(ChangedField.parse(query.changedField()).presence())
                .keysOnly()
                .limit(1));
        return SearchSummary.unknownField(sample.totals(), sample.next() == null);
    }

    /**
     * Turns the warnings into an error if this is the first page and all pages are empty.
     *
     * @param pages reads the further pages
     */
    public void refuseIfEmptyWithWarnings(DiffQuery query, Pages pages) throws IOException {
        if (!notes.warnings().isEmpty() && query.position() == null && findsNothing(page, query, pages)) {
            throw new IllegalArgumentException(String.join(" ", notes.warnings()));
        }
    }

    /** An id never finds an end user, or a program could pass for a principal. But the caller may have meant one. */
    private static void refuseEndUser(DiffQuery asEndUser, Pages pages) throws IOException {
        if (!findsNothing(pages.read(asEndUser), asEndUser, pages)) {
            throw new IllegalArgumentException("an author of 16 hex digits means a principal, and none has this id."
                    + " For the end user, ask for '" + asEndUser.authors().get(0) + "'");
        }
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
