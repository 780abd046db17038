package io.blockdb.ledger;

import java.io.IOException;

/**
 * Reports which values have been erased. The entries of {@code _erasures} are authoritative, not the bytes on disk,
 * which may be partly overwritten while an erasure is in progress.
 *
 * <p>Threading: implementations are thread-safe.
 */
@FunctionalInterface
public interface ErasedValues {
    /**
     * Returns whether an applied entry of {@code _erasures} has erased the value of the entry with this sequence
     * number.
     */
    boolean isErased(long sequence) throws IOException;

    /** Returns whether {@link #isErased} can be stale, because another process may erase values. */
    default boolean mayBeBehind() {
        return false;
    }

    /**
     * Returns whether a value is erased, after catching up with another process's erasures if {@link #mayBeBehind} is
     * true. Catching up is slow, so call this only for a value whose bytes are overwritten or corrupt.
     */
    default boolean isErasedByNow(long sequence) throws IOException {
        return isErased(sequence);
    }
}
