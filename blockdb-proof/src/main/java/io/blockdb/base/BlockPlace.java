package io.blockdb.base;

import org.jspecify.annotations.Nullable;

/**
 * The location of a block in the ledger's files.
 *
 * @param segment number of the segment, from 1
 * @param offset offset of its frame in the segment, in bytes
 * @hidden
 */
@Internal
public record BlockPlace(long segment, long offset) {
    /** Written by hand for the same reason as {@link LedgerPoint#equals}. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BlockPlace place && place.segment == segment && place.offset == offset;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(segment) * 31 + Long.hashCode(offset);
    }
}
