/**
 * The memtable: holds the newest entries of the index in memory, sorted, until a flush writes them to an SSTable.
 *
 * <p>A {@link io.blockdb.memtable.Memtable} has one sorted {@code EntryList} per table. A {@code SkipList} with wide
 * nodes finds positions in that list, for seeks and inserts. A {@code KeyHashTable} finds the newest entry of a key,
 * for gets. Keys and values are allocated from one {@code Arena} on the heap, so memory use is known exactly. One
 * thread inserts, and any number of threads read without locks.
 *
 * <p>Much of the code exists to overlap CPU cache misses, by prefetching for many keys at once. See
 * docs/internals/decisions/lsm.md for the rejected alternatives.
 */
@NullMarked
package io.blockdb.memtable;

import org.jspecify.annotations.NullMarked;
