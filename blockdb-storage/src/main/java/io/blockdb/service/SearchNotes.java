package io.blockdb.service;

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
