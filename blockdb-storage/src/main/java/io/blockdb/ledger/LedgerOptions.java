package io.blockdb.ledger;

/**
 * The settings with which a {@link Ledger} is opened.
 *
 * @param segmentSize the maximum size of a segment in bytes; a larger frame gets its own segment
 * @param inlineValueLimit values with more bytes than this get their own frames
 * @param openSegmentsMax the maximum number of segments kept open for reading
 * @param diskReserve the number of bytes to keep free on the file system; appends that would leave fewer are rejected
 * @param readOnly whether the ledger is opened without modifying any file
 */
public record LedgerOptions(
        long segmentSize, int inlineValueLimit, int openSegmentsMax, long diskReserve, boolean readOnly) {}
