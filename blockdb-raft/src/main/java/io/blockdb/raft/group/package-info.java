/** One Raft group: its settings, its state machine, and what its members tell each other. */
@NullMarked
package io.blockdb.raft.group;

import org.jspecify.annotations.NullMarked;
