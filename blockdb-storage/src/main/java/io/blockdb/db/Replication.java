package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.db.format.Break;
import io.blockdb.db.signing.KeyCensus;
import io.blockdb.locks.DistributedLocks;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The strategy that orders a database's writes, and gets them applied. A standalone database applies its own writes
 * directly. A cluster member submits them to its Raft group, which applies them on every member. A <i>group</i> of
 * batches is the unit of group commit.
 *
 * <p>Threading: one thread at a time calls {@link #replicate}. The other methods may be called from any thread.
 *
 * @hidden
 */
@Internal
public interface Replication {
    /** The {@code share}, in percent, of a group of batches that fills a whole block. */
    int WHOLE_BLOCK = 100;

    /** Signals that a writer has queued a batch for commit. This must not block. */
    default void batchArrived() {}

    /** Blocks until another group of batches can be submitted. Batches that arrive in the meantime join that group. */
    default void awaitRoom() {}

    /**
     * Commits a group of batches. This may block while too many groups are in flight.
     *
     * <p>The future completes once the group is durable, applied to this database, and visible to its readers. It must
     * always complete, even when the cluster shuts down, because closing the database waits for it. Groups may complete
     * in any order.
     *
     * @param batches at least one batch, each already {@linkplain Batch#prepare prepared}
     * @return the outcome of each batch, in order. The future fails with an {@link OutcomeUnknownException} if the
     *     batches may have been written. It fails with a {@link ReadOnlyException} or
     *     {@link io.blockdb.ledger.DiskFullException} if nothing was written, and with another {@link IOException} if
     *     the batches could not be validated, in which case nothing was written either
     */
    CompletableFuture<List<Outcome>> replicate(List<Batch> batches);

    /**
     * Commits a group of batches like {@link #replicate(List)}, and allows merging it into one block with other
     * members' groups.
     *
     * @param share the percentage of a block that the group fills: 1 to {@link #WHOLE_BLOCK}
     */
    default CompletableFuture<List<Outcome>> replicate(List<Batch> batches, int share) {
        return replicate(batches);
    }

    /**
     * Blocks until a checkpoint of the ledger's first blocks may be signed. A cluster allows that once a majority of
     * its members has reported the same root.
     *
     * @param blocks the number of blocks that the checkpoint will cover
     * @param root this replica's Merkle root over those blocks
     * @throws CannotSignException if the blocks may not be signed now; the message gives the reason
     */
    void awaitAgreement(long blocks, Hash root) throws IOException;

    /**
     * Waits for a few seconds if another member is about to vouch for this member's new signing key. The caller must
     * hold no lock.
     */
    default void awaitKey() {}

    /**
     * Checks that all members support a feature version. This is called before proposing a batch that needs a higher
     * version than the ledger has.
     *
     * @throws RefusedException if a member might not support that version
     */
    default void requireLevel(int level) {}

    /**
     * Returns whether all members support a feature version. If a member does not, this returns false without waiting.
     */
    default boolean allKnow(int level) {
        return true;
    }

    /** Sends the recording gaps (breaks) that are not in the ledger yet to the reachable members. */
    default void shareBreaks(List<Break> waiting) {}

    /** Returns whether this database runs the background tasks that write on behalf of all members. */
    default boolean leads() {
        return true;
    }

    /** Returns the cluster's lock manager, or null if this database's locks are purely local. */
    default @Nullable DistributedLocks locks() {
        return null;
    }

    /** Returns the names of the other nodes that replicate this ledger. Each signs with its own keys. */
    Set<String> otherNodes();

    /**
     * Queries the other nodes for their signing keys. The default implementation sends no request, and assumes that
     * each node can sign and may hold any key.
     */
    default KeyCensus census() {
        return new KeyCensus(otherNodes().stream()
                .map(name -> new KeyCensus.Member(name, null, true))
                .toList());
    }

    /**
     * Waits for a few seconds until every node has a signing key, after this node has replaced lost keys. The caller
     * must hold no lock.
     */
    default void awaitNewKeys() {}

    /** Returns why this node cannot obtain a usable signing key, or null if there is no such problem. */
    default @Nullable String keyProblem() {
        return null;
    }
}
