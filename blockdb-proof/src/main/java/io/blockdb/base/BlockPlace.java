package io.blockdb.base;

import org.jspecify.annotations.Nullable;

/**
 * The location of a block in the ledger's files.
 *
 * @param segment the number of the segment file, starting at 1
 * @param offset the byte offset of the block's frame in that segment
 * @hidden
 */
@Internal
public record BlockPlace(long segment, long offset) {
    /**
     * Compares both components. A record's generated {@code equals} is slow on its first call, which would delay
     * startup; see {@link LedgerPoint#equals}.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BlockPlace place && place.segment == segment && place.offset == offset;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(segment) * 31 + Long.hashCode(offset);
    }
}
