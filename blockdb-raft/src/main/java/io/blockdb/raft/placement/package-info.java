/** Where the shards are, where they should be, and the moves that bring them there. */
@NullMarked
package io.blockdb.raft.placement;

import org.jspecify.annotations.NullMarked;
