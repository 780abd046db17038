/**
 * The index: memtables and SSTables behind one interface. Flushing, compaction and erasure run in the background.
 *
 * <p>{@code LsmIndex} has all keys, and a {@code FieldIndex} the fields of a declared index. {@code ErasureQueue} and
 * {@code ErasureExecutor} overwrite erased values.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.index;

import org.jspecify.annotations.NullMarked;
