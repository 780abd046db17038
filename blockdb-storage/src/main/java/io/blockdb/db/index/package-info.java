/**
 * The index: memtables and SSTables behind one interface. Flushing and compaction run in the background.
 *
 * <p>{@code LsmIndex} has all keys, and a {@code FieldIndex} the fields of a declared index.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.index;

import org.jspecify.annotations.NullMarked;
