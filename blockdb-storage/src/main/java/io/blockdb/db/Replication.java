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
 * Puts the writes of a database in order and has them applied. An embedded database applies its own writes. A member of
 * a cluster hands them to its group, which applies them on every member.
 *
 * <p>Threading: one thread at a time calls {@link #replicate}; the other methods may be called from any thread.
 *
 * @hidden
 */
@Internal
public interface Replication {
    /** The share of a group that needs a block of its own, in percent. */
    int WHOLE_BLOCK = 100;

    /** A writer has handed in a batch. Does not wait. */
    default void batchArrived() {}

    /** Returns once another group can be committed. What is written in the meantime becomes part of that group. */
    default void awaitRoom() {}

    /**
     * Commits a group of batches. May block while too much is under way.
     *
     * <p>The future completes once the group is durable, applied to this database and visible to its readers. It must
     * complete in every case, also when the cluster ends: closing the database waits for it. Groups may complete in any
     * order.
     *
     * @param batches at least one, prepared
     * @return the outcome of each batch, in order. It fails with a {@link ReadOnlyException} or a
     *     {@link io.blockdb.ledger.DiskFullException} if nothing was written, with an {@link OutcomeUnknownException}
     *     if it is not known whether something was, and with another {@link IOException} if the decision could not be
     *     made; then nothing was written either
     */
    CompletableFuture<List<Outcome>> replicate(List<Batch> batches);

    /**
     * As {@link #replicate(List)}, for a group that may share its block with those of other members.
     *
     * @param share how much of a block it fills: 1 to {@link #WHOLE_BLOCK}
     */
    default CompletableFuture<List<Outcome>> replicate(List<Batch> batches, int share) {
        return replicate(batches);
    }

    /**
     * Returns once the ledger's first blocks may be signed. A cluster allows it after a majority of its members has
     * reported the same root.
     *
     * @param blocks how many blocks the signature is to cover
     * @param root root of the tree of these blocks, as this database has it
     * @throws CannotSignException if they may not be signed now, and why
     */
    void awaitAgreement(long blocks, Hash root) throws IOException;

    /** Waits some seconds if another node is about to introduce this node's key. The caller holds no lock. */
    default void awaitKey() {}

    /**
     * Called before a batch is proposed that needs a higher level of the rules than the ledger has.
     *
     * @throws RefusedException if a member might not be able to apply that level
     */
    default void requireLevel(int level) {}

    /** Whether all members can apply a level of the rules. While one cannot, this answers at once. */
    default boolean allKnow(int level) {
        return true;
    }

    /** Passes the waiting breaks on to the members that answer. */
    default void shareBreaks(List<Break> waiting) {}

    /** Whether this database does the background work that writes for all members. */
    default boolean leads() {
        return true;
    }

    /** The lock manager of the cluster, or null if this database's locks concern no other node. */
    default @Nullable DistributedLocks locks() {
        return null;
    }

    /** Names of the other nodes that keep this ledger. Each signs with keys of its own. */
    Set<String> otherNodes();

    /**
     * Asks the other nodes for their keys. A replication that cannot ask assumes that they sign, and may have any key.
     */
    default KeyCensus census() {
        return new KeyCensus(otherNodes().stream()
                .map(name -> new KeyCensus.Member(name, null, true))
                .toList());
    }

    /** This node has replaced lost keys. Waits some seconds until every node has a key. The caller holds no lock. */
    default void awaitNewKeys() {}

    /** Why this node does not get a key that can sign, or null. */
    default @Nullable String keyProblem() {
        return null;
    }
}
