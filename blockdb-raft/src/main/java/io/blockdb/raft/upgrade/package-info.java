/**
 * Supports rolling upgrades, by restricting what is proposed while the cluster has members of an older release.
 *
 * <p>{@link PeerVersions} records what each server supports, from its status responses. {@link RulesVersionGate} uses
 * that to rewrite batches for older members, to block a feature version that some member lacks, and to reject a joining
 * server that is too old.
 */
@NullMarked
package io.blockdb.raft.upgrade;

import org.jspecify.annotations.NullMarked;
