/**
 * Signs checkpoints in a cluster, so that a signature never vouches for a history that only a minority has.
 *
 * <p>Each member signs with its own key, which {@code MemberKeys} adds to the ledger, has introduced by another member,
 * and retires when the member leaves. {@code DivergenceDetector} lets a member sign only a Merkle root that a majority
 * reports, and stops a member whose ledger has diverged. {@code QuorumSigner} collects the signatures of a majority on
 * one checkpoint.
 */
@NullMarked
package io.blockdb.raft.signing;

import org.jspecify.annotations.NullMarked;
