/**
 * Levelled compaction, which merges SSTables into larger, sorted levels. Unlike in LevelDB, it never drops an entry,
 * because every revision of a key is kept permanently.
 *
 * <p>{@link io.blockdb.compaction.CompactionPicker} chooses a {@link io.blockdb.compaction.Compaction} from a version
 * of the index, within the limits in {@link io.blockdb.compaction.CompactionOptions}.
 * {@link io.blockdb.compaction.CompactionJob} merges its inputs, and {@code OutputSplitter} decides where each output
 * file ends. {@link io.blockdb.compaction.CompactionBacklog} measures how far compaction is behind, for the write
 * throttle.
 *
 * <p>This package schedules nothing and writes no manifest. The package {@code io.blockdb.db.index} does both.
 */
@NullMarked
package io.blockdb.compaction;

import org.jspecify.annotations.NullMarked;
