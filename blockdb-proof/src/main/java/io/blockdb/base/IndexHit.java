package io.blockdb.base;

/**
 * The result of a lookup in an index structure: the key's newest entry at or below the requested sequence.
 *
 * @param sequence the entry's sequence
 * @param array contains the index value; it never changes, and callers must not modify it
 * @param offset where the index value begins in {@code array}
 * @param length length of the index value in bytes
 * @hidden
 */
@Internal
public record IndexHit(long sequence, byte[] array, int offset, int length) {}
