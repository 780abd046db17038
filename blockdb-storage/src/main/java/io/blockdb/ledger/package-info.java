/**
 * The ledger: segments of framed blocks, appended, synced, and read back by height or sequence. It is at the same time
 * the write-ahead log, the history and the basis of all proofs. Everything else is derived from it.
 *
 * <p>The formats of its files are described in {@link io.blockdb.ledger.SegmentFormat},
 * {@link io.blockdb.ledger.FrameFormat}, {@link io.blockdb.ledger.ValueFrameFormat} and
 * {@link io.blockdb.ledger.HeadFormat}.
 *
 * <p>A segment is a file of the ledger, and a frame is the bytes of a block in it. {@code TailScan} and
 * {@code LedgerRecovery} tell a torn write from damage. A torn write is cut only at the end of the last segment, only
 * if no evidence says that it was on disk, and only after a copy went to {@code quarantine/}. One case cannot be
 * decided: the last block after a crash, without evidence. After a crash, blocks without evidence are written and
 * synced again before anything is served, because a failed sync may have left them only in memory.
 */
@NullMarked
package io.blockdb.ledger;

import org.jspecify.annotations.NullMarked;
