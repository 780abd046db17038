/** Compares tables with their records while the stream goes on. That makes the initial load, and ends each doubt. */
@NullMarked
package io.blockdb.postgres.compare;

import org.jspecify.annotations.NullMarked;
