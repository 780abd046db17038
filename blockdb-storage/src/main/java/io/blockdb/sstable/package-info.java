/**
 * SSTables: the immutable, memory-mapped files of the index. They are derived from the ledger, and can be rebuilt from
 * it. {@link io.blockdb.sstable.SstableFormat} specifies the format. What LevelDB calls a block is a <i>page</i> here,
 * because blocks belong to the ledger. Each page is stored in a checksummed <i>frame</i>, and the index pages form a
 * tree.
 *
 * <p>{@link io.blockdb.sstable.SstableWriter} writes a file from sorted entries, and {@link io.blockdb.sstable.Sstable}
 * reads it. {@link io.blockdb.sstable.PageCache} caches pages, and {@link io.blockdb.sstable.SstableCache} keeps files
 * open. {@code SstableVerifier} checks a whole file.
 *
 * <p>A get reads a chunk of the Bloom filter, the root page (which stays in memory), any further index pages, and one
 * data page. Each is copied to the heap and verified when it is loaded. A write collects entries into a data page,
 * compresses that into a frame, and adds a separator to the index page above it, and so on up to the root.
 *
 * <p>In the primary index, a {@link io.blockdb.sstable.SstableCoder} also codes small values and packs hexadecimal keys
 * with {@link io.blockdb.codec}, and {@code DictionarySelector} decides when a dictionary is used or trained. A file
 * contains every dictionary that it needs, so it depends on no other file.
 */
@NullMarked
package io.blockdb.sstable;

import org.jspecify.annotations.NullMarked;
