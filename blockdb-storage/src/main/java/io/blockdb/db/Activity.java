package io.blockdb.db;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One page of ledger entries, each with its author and its change.
 *
 * <p>The work for a page is limited, so it may be short or empty and still have a next one. Nothing proves that the
 * list is complete.
 *
 * @param entries the newest first
 * @param cursor where the same query continues, also after a restart; null if this is the last page
 * @param gaps the fields of the conditions that could not be read in some values, so that entries may be missing
 * @param searched says what was searched and how an author was understood. Show it with an empty list. A server of
 *     0.3.0 leaves it empty
 * @param warnings say what could not be searched. Each page may have others
 */
public record Activity(
        List<ActivityEntry> entries,
        @Nullable String cursor,
        List<Hits.Gap> gaps,
        String searched,
        List<String> warnings) {
    /** A line for each entry and each warning. */
    @Override
    public String toString() {
        Stream<String> lines = entries.isEmpty()
                ? Stream.of("No entries on this page. " + searched)
                : entries.stream().map(ActivityEntry::toString);
        return Stream.concat(lines, warnings.stream()).collect(Collectors.joining("\n"));
    }
}
