/**
 * The database. {@link io.blockdb.db.BlockDb} is the main class. {@link io.blockdb.db.Engine} is the deterministic core
 * that replication uses. The work is done in the packages below this one, which are not API.
 */
@NullMarked
package io.blockdb.db;

import org.jspecify.annotations.NullMarked;
