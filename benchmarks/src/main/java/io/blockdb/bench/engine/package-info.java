/** The embedded engine beside RocksDB, LMDB and others. */
@NullMarked
package io.blockdb.bench.engine;

import org.jspecify.annotations.NullMarked;
