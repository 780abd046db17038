/**
 * The persistent state and the decisions for recovering a cluster and resolving split brain. Nothing in this package
 * calls another member.
 *
 * <p>{@link PeerFile} stores a member's Raft peer ID. {@link FormerLog} replays the Raft log that
 * {@code cluster recover} has set aside.
 *
 * <p>Each recovery forms a new <i>generation</i> of the cluster, while the old one may still be running. Servers
 * exchange {@link GenerationReport}s, and {@link GenerationArbiter} derives a {@link GenerationVerdict} from the client
 * writes on both sides of the fork ({@link FoundWrites}). {@link GenerationFile} persists the verdicts, and
 * {@link ForkRecords} the positions of the forks.
 */
@NullMarked
package io.blockdb.raft.recovery;

import org.jspecify.annotations.NullMarked;
