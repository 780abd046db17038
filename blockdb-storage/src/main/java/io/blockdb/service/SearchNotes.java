package io.blockdb.service;

import java.util.List;
import java.util.stream.Stream;

/**
 * What a list of changes or of activity says about its own search. All its pages say the same.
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
                Stream.concat(warnings.stream(), more.stream()).toList());
    }
}
