/** Reads and writes over several ledgers: two-phase commit, closed cuts and merged listings. */
@NullMarked
package io.blockdb.shards;

import org.jspecify.annotations.NullMarked;
