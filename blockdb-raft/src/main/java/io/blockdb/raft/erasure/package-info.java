/**
 * Purges the Raft log, and completes erasures in a cluster, where a value is stored in each member's Raft log as well
 * as its ledger.
 *
 * <p>{@code LogPurger} syncs the ledger and deletes the applied prefix of the log. It does so periodically, and
 * promptly if the log or a copy of it contains an erased value. {@code LogCacheTrimmer} bounds the log's memory between
 * purges. {@code ErasureTracker} polls the members until they have finished an erasure, and reports a
 * {@code MemberErasure} for each.
 */
@NullMarked
package io.blockdb.raft.erasure;

import org.jspecify.annotations.NullMarked;
