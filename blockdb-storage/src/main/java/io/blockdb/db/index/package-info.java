/**
 * The index over the ledger. The ledger is in write order, so reads by key need an index: a levelled LSM tree
 * ({@code LsmIndex}) that maps table, key and sequence to an {@code IndexValue}. It is derived from the ledger, which
 * is also its write-ahead log. Each secondary index ({@code FieldIndex}) is a separate LSM tree, and
 * {@code TableScanner} reads a table in ledger order.
 *
 * <h2>Differences from LevelDB</h2>
 *
 * <ul>
 *   <li><b>MVCC by sequence.</b> Every revision of a key is kept, under the sequence of its ledger entry. A snapshot
 *       ({@code ReadView}) is just an entry count and a time for expiry, so it pins no resources. Only a read in
 *       progress, such as a get or an open cursor, pins SSTables ({@code LiveSstables}).
 *   <li><b>Key-value separation</b>, as in WiscKey. For a value that is erasable or larger than
 *       {@code inline_value_limit}, the index stores only its ledger offset. Offsets never change, so compaction does
 *       not move such values, and erasure need not rewrite the primary index. Small values are stored inline, which
 *       saves a ledger read.
 *   <li><b>Values are compressed one by one</b>, with a dictionary that is trained for their table
 *       ({@code IndexCompression}). A compaction copies them without decoding.
 *   <li><b>Tombstones are never dropped</b>, nor are overwritten or expired entries, because histories and historical
 *       reads need them. {@code DeadRanges} lets cursors jump over long runs of deleted or expired keys.
 * </ul>
 *
 * <h2>Reads</h2>
 *
 * <p>A get searches the active memtable, the frozen (immutable) memtables and the SSTables, newest first
 * ({@code LevelReader}). It stops at the first revision that is in its snapshot, and finds the value or its ledger
 * offset there. Scans and histories are a k-way merge of the same sources, by key and descending sequence
 * ({@code MergingCursor}).
 *
 * <h2>Writes, and what a crash leaves</h2>
 *
 * <ol>
 *   <li>Insert. After appending a block, the committer inserts its entries into the active memtable, and freezes that
 *       at a block boundary once it is full. A crash loses the memtables, and {@code DatabaseOpener} replays the ledger
 *       from the point that the manifest records.
 *   <li>Flush. {@code IndexMaintenance} syncs the ledger, and then writes and syncs the oldest frozen memtable as a
 *       level-0 SSTable. A crash leaves an unlisted file, which the next open deletes.
 *   <li>Compact. {@code CompactionWorker} merges SSTables into the next level, and syncs the outputs. A crash leaves
 *       unlisted outputs, and the inputs stay valid.
 *   <li>Commit. After step 2 or 3, {@code IndexMaintenance} atomically replaces the manifest, and then installs a new
 *       {@code IndexState} for readers. A crash leaves the old manifest or the new one, with all its files.
 *   <li>Delete. {@code SstableRefCounts} deletes a compaction's inputs after their last reader. After a crash, the next
 *       open deletes them.
 * </ol>
 *
 * <p>If the manifest is lost, or an SSTable is missing or found to be corrupt, the next open rebuilds the index from
 * the ledger ({@code DamagedIndexTest}).
 *
 * <h2>Threads</h2>
 *
 * <p>The committer, which holds the commit lock, is the only writer of the active memtable. The maintenance thread does
 * steps 2, 4 and 5, and the compaction thread step 3. Readers use the current {@code IndexState} without locking it. If
 * flushing or compaction falls behind, {@code WriteThrottle} slows writers, and {@code WriteStallController} finally
 * stalls them.
 *
 * <h2>Invariants of the primary index</h2>
 *
 * <ul>
 *   <li>The SSTables contain each ledger entry before the manifest's point exactly once, and no other.
 *       {@code CompactionJob}, {@code IndexVersion#afterCompaction} and {@code StoredIndex} check the count.
 *   <li>The manifest never covers a block that is not synced ({@code IndexMaintenance#flush}; {@code CrashTest}).
 *   <li>The manifest has version 3 before an SSTable of version 2 is created, so that an older release rebuilds the
 *       index ({@code IndexCompression#newCoder}; {@code IndexCompressionTest}).
 *   <li>A frozen memtable contains the entries of consecutive, whole blocks ({@code LsmIndex#blockInserted}).
 *   <li>A get meets the revisions of a key from newest to oldest. Memtables are flushed oldest first
 *       ({@code LsmIndex#install}), and no compaction moves a revision below an older one ({@code CompactionPicker};
 *       {@code CompactionPickerTest}).
 *   <li>Reads do not depend on where an entry is stored ({@code MetamorphicTest}), or on which dead ranges are cached
 *       ({@code DeadRangesTest}).
 *   <li>An open database deletes no SSTable that one of its own reads still uses ({@code SstableRefCounts};
 *       {@code ReadersTest}).
 * </ul>
 *
 * <p>See docs/internals/decisions/lsm.md for the rejected alternatives. Not API: this package may change without
 * notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.index;

import org.jspecify.annotations.NullMarked;
