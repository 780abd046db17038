/**
 * The ledger: a hash chain of blocks in append-only files. It is the write-ahead log, the history and the basis of all
 * proofs. The index and the Merkle tree are derived from it.
 *
 * <p>A <i>segment</i> is one file of the ledger, and a <i>frame</i> is the record that stores one block. A full segment
 * ends with a footer, the <i>seal</i>. Small values are stored inline, and large or erasable ones in their own <i>value
 * frames</i>. The <i>committer</i> is the thread that holds the commit lock, and is the only one that appends. The file
 * formats are described in {@link io.blockdb.ledger.SegmentFormat}, {@link io.blockdb.ledger.FrameFormat},
 * {@link io.blockdb.ledger.ValueFrameFormat} and {@link io.blockdb.ledger.HeadFormat}.
 *
 * <p>{@code Ledger} is the entry point. It appends through {@code FrameEncoder} and {@code SegmentWriter}. It reads
 * through {@code BlockLookup} or {@code LedgerCursor}, which get open files from {@code SegmentPool} and return each
 * block as a {@code LedgerBlock}. {@code LedgerTree} maintains the Merkle tree over the block hashes.
 * {@code LedgerScanner} and {@code ChainAudit} serve verification, {@code LedgerCopy} backups, and
 * {@code LedgerRepairer} repairs.
 *
 * <p>At startup, {@code LedgerRecovery} and {@code TailScan} distinguish a torn write from corruption. Data is
 * truncated only at the end of the last segment, only if there is no evidence that it was synced, and only after a copy
 * is saved in {@code quarantine/}. One case is undecidable: an invalid last block after a crash, without such evidence.
 * Valid blocks without evidence are rewritten and synced before anything is served, because a failed fsync may have
 * left them only in the page cache.
 */
@NullMarked
package io.blockdb.ledger;

import org.jspecify.annotations.NullMarked;
