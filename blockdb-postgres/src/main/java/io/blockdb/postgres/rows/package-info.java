/**
 * Reads rows of PostgreSQL, from its log ({@code ChangeStream}) and from its tables ({@code ChunkReader}).
 * {@code RowFormat} turns both into the same keys and values.
 */
@NullMarked
package io.blockdb.postgres.rows;

import org.jspecify.annotations.NullMarked;
