package io.blockdb.base;

/**
 * The result of a point lookup in an index structure: the key's newest entry at or below the requested sequence.
 *
 * @param sequence the entry's sequence
 * @param array the array that contains the encoded index value. It never changes, and callers must not modify it
 * @param offset the start index of the index value in {@code array}
 * @param length the length of the index value in bytes
 * @hidden
 */
@Internal
public record IndexHit(long sequence, byte[] array, int offset, int length) {}
