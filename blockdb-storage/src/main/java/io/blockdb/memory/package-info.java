/**
 * The memory budget of a process, and the pool from which the caches of all its databases take their memory.
 *
 * <p>{@link io.blockdb.memory.HeapBudget} divides the heap among memtables, page caches and other buffers. One share is
 * the {@link io.blockdb.memory.CachePool}, which bounds many small {@link io.blockdb.memory.Cache}s together, and
 * evicts across all of them with the CLOCK algorithm ({@code ClockQueue}).
 *
 * <p>{@code docs/operate/memory.md} lists every cache and buffer. To add a cache, create it in the
 * {@link io.blockdb.memory.CacheGroup} of its ledger, and list it on that page.
 */
@NullMarked
package io.blockdb.memory;

import org.jspecify.annotations.NullMarked;
