package io.blockdb.service;

import io.blockdb.db.DiffQuery;
import io.blockdb.db.find.JointAuthors;
import java.util.List;
import java.util.stream.Stream;

/**
 * Describes the search behind one page of a diff or activity log, and warns of its limits. A warning about an omitted
 * entry appears only on the page that skips the entry, so collect the warnings of all pages.
 *
 * @param authors the requested authors, plus their forms with principal ids in place of names. A server does not send
 *     this list
 * @param searched sentences that describe what was searched; empty in a response from a server of release 0.3.0
 * @param warnings what could not be searched, so that an empty result is not mistaken for an absence of changes
 */
public record SearchNotes(List<String> authors, String searched, List<String> warnings) {
    /**
     * Describes what the counts and sums of a diff cover, if a filter selects single changes. Otherwise returns the
     * empty string.
     */
    public static String scopeOfTotals(DiffQuery query) {
        boolean byAuthor = !query.authors().isEmpty();
        return byAuthor || !query.kinds().isEmpty() || !query.changedField().isEmpty() ? netEffect(byAuthor) : "";
    }

    /** Returns the words for totals that may include changes which the filters do not match. */
    public static String netEffect(boolean filtersByAuthor) {
        return "net effect of " + (filtersByAuthor ? "all authors' changes" : "matching and other changes");
    }

    /** Returns a copy with more warnings appended, without duplicates. */
    public SearchNotes with(List<String> more) {
        return new SearchNotes(
                authors,
                searched,
                Stream.concat(warnings.stream(), more.stream()).distinct().toList());
    }

    /**
     * Returns only the warnings about entries that a filter omitted although they may match, because each is attributed
     * to several users or references.
     */
    public List<String> leftOut() {
        return warnings.stream()
                .filter(each -> each.startsWith(JointAuthors.WARNING_START))
                .toList();
    }
}
