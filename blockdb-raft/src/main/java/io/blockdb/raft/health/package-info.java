/** Judges the clock and the disk of a member. */
@NullMarked
package io.blockdb.raft.health;

import org.jspecify.annotations.NullMarked;
