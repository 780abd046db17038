/** The time that the members agree on. */
@NullMarked
package io.blockdb.raft.clock;

import org.jspecify.annotations.NullMarked;
