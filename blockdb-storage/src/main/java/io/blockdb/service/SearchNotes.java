package io.blockdb.service;

import io.blockdb.db.find.JointAuthors;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a list of changes or of activity says about its own search. Only the page that passes a left-out entry warns of
 * it, so keep the warnings of all pages.
 *
 * @param authors the authors that were asked for, and the same with ids in place of names. A server does not send them
 * @param searched what was searched, in sentences; empty if a server of 0.3.0 has answered
 * @param warnings what could not be searched, so that an empty list is no all-clear
 */
public record SearchNotes(List<String> authors, String searched, List<String> warnings) {
    /** The same notes with further warnings. */
    public SearchNotes with(List<String> more) {
        return new SearchNotes(
                authors,
                searched,
                Stream.concat(warnings.stream(), more.stream()).distinct().toList());
    }

    /** The warnings of left-out entries of several users or references. */
    public List<String> leftOut() {
        return warnings.stream()
                .filter(each -> each.startsWith(JointAuthors.WARNING_START))
                .toList();
    }
}
