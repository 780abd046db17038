package io.blockdb.service;

import java.util.List;
import java.util.stream.Stream;

/**
 * Why the answer to a historical read may lack something, as sentences for the reader. {@link ReadNotesFinder} makes
 * them, and each interface shows them in one place.
 *
 * @param expiry that records have expired since the point in time that was read, and are left out
 * @param breaks the recording gaps, in which changes or their authors may not have reached the ledger
 */
public record ReadNotes(List<String> expiry, List<String> breaks) {
    public static final ReadNotes NONE = new ReadNotes(List.of(), List.of());

    public boolean isEmpty() {
        return expiry.isEmpty() && breaks.isEmpty();
    }

    /** The sentences of both kinds. */
    public List<String> all() {
        return Stream.concat(expiry.stream(), breaks.stream()).toList();
    }

    /** The message of an error, followed by all sentences. */
    public String after(String message) {
        return isEmpty() ? message : message + ". " + String.join(" ", all());
    }
}
