package io.blockdb.service;

import io.blockdb.db.Activity;
import io.blockdb.db.ActivityPage;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One page of the activity log, merged from all ledgers. It comes without a completeness proof.
 *
 * @param page the entries, newest first
 * @param names maps each author string, as stored in the ledger, to its principal's name, if the caller may see that
 *     name
 * @param cursor the cursor for the next page; null if this is the last page
 * @param notes a description of the search, and warnings about what could not be searched
 * @param hidden the number of {@link Bookkeeping} entries omitted from this page
 */
public record ActivityResult(
        ActivityPage page,
        Map<String, String> names,
        @Nullable String cursor,
        SearchNotes notes,
        long hidden) {
    /** Converts this page to the result type of the public API. */
    public Activity toActivity() {
        return new Activity(
                page.rows().stream().map(row -> row.toEntry(names)).toList(),
                cursor,
                page.gaps().gaps(),
                notes.searched(),
                notes.warnings());
    }
}
