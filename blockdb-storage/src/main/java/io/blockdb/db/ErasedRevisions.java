package io.blockdb.db;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link BlockDb#eraseRevisions}.
 *
 * @param erased how many values the call has erased, without those that were erased before it
 * @param remaining how many values the key still has: a newest one that should stay, and those that were written
 *     meanwhile
 * @param last the newest erasure of these revisions, also if an earlier call has recorded it; null if none of them ever
 *     had a value
 * @param copies where copies of the erased values may remain
 */
public record ErasedRevisions(
        long erased, long remaining, @Nullable Commit last, ErasureCopies copies) {}
