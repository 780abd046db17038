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
 * One page of the changes between two snapshots.
 *
 * @param from the start of the period; null if the period starts before the first entry
 * @param to the end of the period
 * @param page the changes
 * @param names maps each author string, as stored in the ledger, to its principal's name, if the caller may see that
 *     name
 * @param notes a description of the search, and warnings about what could not be searched
 */
public record DiffResult(
        @Nullable DatedCut from, DatedCut to, DiffPage page, Map<String, String> names, SearchNotes notes) {
    /** Executes diff queries, one page at a time. */
    public interface Pages {
        /** Returns the page of changes at the query's position. */
        DiffPage read(DiffQuery query) throws IOException;
    }

    /** Executes diff queries one page at a time, and reports warnings. */
    public interface Search {
        /**
         * Returns the page of changes at the query's position.
         *
         * @param warnings receives warnings about entries that the filters omit; may be called on any thread
         */
        DiffPage read(DiffQuery query, Consumer<String> warnings) throws IOException;
    }

    /**
     * Reads one page of a diff. Resolves principal names in the query to ids, and author ids in the result to names.
     *
     * @param nameVisible tests whether the caller may see the name of an author's principal
     * @param search executes a query over the period
     * @param history executes a query from the first entry on, to detect a misspelt field name
     * @throws IllegalArgumentException if the result is empty only because an end user's name was interpreted as a
     *     principal's id
     */
    public static DiffResult read(
            @Nullable DatedCut from,
            DatedCut to,
            DiffQuery query,
            Replica replica,
            Predicate<String> nameVisible,
            Search search,
            Pages history)
            throws IOException {
        AuthorSearch author =
                AuthorSearch.resolve(query.authors(), () -> replica.principals().list(), nameVisible);
        List<String> authors = author.authors();
        Set<String> filterWarnings = new ConcurrentSkipListSet<>();
        DiffPage page = search.read(query.by(authors), filterWarnings::add);
        Pages pages = pageQuery -> search.read(pageQuery, warning -> {});
        if (authors.size() == 1
                && Principal.isId(authors.get(0))
                && query.position() == null
                && replica.principals().find(authors.get(0)) == null
                && findsNothing(page, query, pages)) {
            rejectIfEndUserMatches(query.by("/" + authors.get(0)), pages);
        }
        return new DiffResult(
                from,
                to,
                page,
                AuthorNames.of(page.changes(), replica, nameVisible),
                new SearchNotes(author.authors(), SearchSummary.of(query, author), author.warnings())
                        .with(List.copyOf(filterWarnings))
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
     * Throws an {@link IllegalArgumentException} with this result's warnings as its message, if this is the first page
     * and the whole diff is empty. Does nothing if there are no warnings.
     *
     * @param pages reads the later pages
     */
    public void refuseIfEmptyWithWarnings(DiffQuery query, Pages pages) throws IOException {
        if (!notes.warnings().isEmpty() && query.position() == null && findsNothing(page, query, pages)) {
            throw new IllegalArgumentException(String.join(" ", notes.warnings()));
        }
    }

    /**
     * Throws if a query that found nothing for a principal's id does find changes for an end user of that name, which
     * the caller may have meant. The original search cannot simply include the end user, because an application could
     * then impersonate a principal.
     */
    private static void rejectIfEndUserMatches(DiffQuery asEndUser, Pages pages) throws IOException {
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

    /**
     * Returns the pinned start of the period, for requesting the next page; null if the period starts before the first
     * entry.
     */
    public @Nullable ReadPoint start() {
        return from == null ? null : from.in(ReadPoint.NOW);
    }
}
