/**
 * Merges SSTables into larger, sorted levels: {@link io.blockdb.compaction.CompactionPicker} chooses what to compact,
 * and {@link io.blockdb.compaction.CompactionJob} does it. Compaction never drops entries, because every revision of a
 * key is kept permanently.
 */
@NullMarked
package io.blockdb.compaction;

import org.jspecify.annotations.NullMarked;
