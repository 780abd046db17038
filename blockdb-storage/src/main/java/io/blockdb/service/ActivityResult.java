package io.blockdb.service;

import io.blockdb.db.ActivityPage;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A page of the activity in all ledgers. Nothing proves that it is complete.
 *
 * @param page the entries
 * @param names as in {@link DiffResult#names}
 * @param cursor where the next page begins; null if this is the last one
 */
public record ActivityResult(
        ActivityPage page,
        Map<String, String> names,
        @Nullable String cursor) {}
