/** The Raft log: the files of Ratis, the bytes of a proposal, and how far the log was applied. */
@NullMarked
package io.blockdb.raft.log;

import org.jspecify.annotations.NullMarked;
