package io.blockdb.ledger;

/**
 * The location of a value that has its own frame, and the lengths from its entry.
 *
 * @param segment number of the segment, from 1
 * @param offset offset of the value's frame in the segment, in bytes
 * @param valueLength raw length of the value in bytes
 * @param saltLength 0 or 16
 */
public record ValueLocation(long segment, long offset, int valueLength, int saltLength) {}
