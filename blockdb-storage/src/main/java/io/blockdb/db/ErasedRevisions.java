package io.blockdb.db;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link BlockDb#eraseRevisions}.
 *
 * @param erased the number of values that this call erased, not counting those that were already erased
 * @param remaining the number of values that the key still has: the newest one if the scope keeps it, and those written
 *     during the call
 * @param last the commit of the newest erasure of these revisions, even if an earlier call wrote it; null if none of
 *     the revisions ever had a value
 * @param copies where copies of the erased values may remain
 */
public record ErasedRevisions(
        long erased, long remaining, @Nullable Commit last, ErasureCopies copies) {}
