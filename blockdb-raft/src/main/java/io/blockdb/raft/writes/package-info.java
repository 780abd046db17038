/** Proposes the writes of this member's clients. */
@NullMarked
package io.blockdb.raft.writes;

import org.jspecify.annotations.NullMarked;
