/** Proposes the writes of this member's clients, and merges those of all members on the leader. */
@NullMarked
package io.blockdb.raft.writes;

import org.jspecify.annotations.NullMarked;
