package io.blockdb.db;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One page of the activity log: ledger entries, each with its author and the change that it made.
 *
 * <p>The work per page is bounded, so a page may be short or empty although more entries follow. Continue until
 * {@code cursor} is null. The list has no completeness proof.
 *
 * @param entries the matching entries, newest first
 * @param cursor the pagination token for the next page of the same query, which stays valid after a restart; null if
 *     this is the last page
 * @param gaps the fields in the query's conditions that were missing or unreadable in some values, so that matching
 *     entries may have been skipped
 * @param searched a description of what was searched and how the author filter was interpreted, for display with an
 *     empty result. A server of release 0.3.0 leaves it empty
 * @param warnings messages about what could not be searched. Each page has its own
 */
public record Activity(
        List<ActivityEntry> entries,
        @Nullable String cursor,
        List<Hits.Gap> gaps,
        String searched,
        List<String> warnings) {
    /**
     * Returns one line for each entry and each warning. An empty page shows {@link #searched} in place of the entries.
     */
    @Override
    public String toString() {
        Stream<String> lines = entries.isEmpty()
                ? Stream.of("No entries on this page. " + searched)
                : entries.stream().map(ActivityEntry::toString);
        return Stream.concat(lines, warnings.stream()).collect(Collectors.joining("\n"));
    }
}
