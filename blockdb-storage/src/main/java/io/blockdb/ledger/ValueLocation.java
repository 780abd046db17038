package io.blockdb.ledger;

/**
 * The location in the ledger of a value that has its own frame, with the lengths that are needed to read it.
 *
 * @param segment the number of the segment, from 1
 * @param offset the byte offset of the value's frame in the segment
 * @param valueLength the uncompressed length of the value in bytes
 * @param saltLength the length of the salt in bytes: 16 for an erasable value, otherwise 0
 */
public record ValueLocation(long segment, long offset, int valueLength, int saltLength) {}
