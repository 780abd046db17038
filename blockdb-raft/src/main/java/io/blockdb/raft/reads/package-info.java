/**
 * Makes reads linearizable on any member, by delaying each read until the member has applied everything that was
 * committed before it.
 *
 * <p>{@code LinearizableReads} is the entry point. It obtains the leader's commit index with Raft's {@code ReadIndex}
 * protocol, and falls back to committing an empty proposal if that fails or the leader or membership is changing.
 * {@code ReadBatcher} lets concurrent reads share a round, and measures how stale the member can be.
 */
@NullMarked
package io.blockdb.raft.reads;

import org.jspecify.annotations.NullMarked;
