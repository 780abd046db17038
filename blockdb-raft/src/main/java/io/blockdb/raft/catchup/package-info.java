/** Copies the blocks that a member lacks and the Raft log no longer has. */
@NullMarked
package io.blockdb.raft.catchup;

import org.jspecify.annotations.NullMarked;
