package io.blockdb.service;

import io.blockdb.db.Activity;
import io.blockdb.db.ActivityPage;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A page of the activity in all ledgers. Nothing proves that it is complete.
 *
 * @param page the entries
 * @param names as in {@link DiffResult#names}
 * @param cursor where the next page begins; null if this is the last one
 * @param notes what was searched, and what could not be
 * @param hidden how many entries of {@link Bookkeeping} the page has left out
 */
public record ActivityResult(
        ActivityPage page,
        Map<String, String> names,
        @Nullable String cursor,
        SearchNotes notes,
        long hidden) {
    /** The page as programs get it. */
    public Activity toActivity() {
        return new Activity(
                page.rows().stream().map(row -> row.toEntry(names)).toList(),
                cursor,
                page.gaps().gaps(),
                notes.searched(),
                notes.warnings());
    }
}
