package io.blockdb.server.proofs;

import io.blockdb.anchors.EndorsedNotes;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Wanted;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reissues proofs against an <i>endorsed</i> checkpoint: one that witnesses have cosigned or a timestamp authority has
 * stamped. It uses the endorsements that the anchors have already returned, and waits only for a request to an anchor
 * that is already in progress. A reissued proof reveals nothing new, so it needs no further permission.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public final class EndorsementService {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

    private final Node node;
    private final AnchorScheduler anchors;
    private final NodeShards.@Nullable ServiceLocator<Endorser> endorsers;

    /** The remote interface through which a member provides endorsed receipts for each shard that it stores. */
    public interface Endorser {
        /**
         * Returns an entry's receipt, without its value, against a checkpoint with the requested endorsements.
         *
         * @param height the height of the entry's block, which the checkpoint must cover
         */
        Receipt receipt(long sequence, long height, boolean witnessed, boolean stamped) throws IOException;
    }

    EndorsementService(Node node, AnchorScheduler anchors) {
        NodeShards shards = node.shards();
        this.node = node;
        this.anchors = anchors;
        this.endorsers = shards == null ? null : shards.offer(Endorser.class, CALL_TIMEOUT, LocalEndorser::new);
    }

    private final class LocalEndorser implements Endorser {
        private final int shard;

        LocalEndorser(int shard) {
            this.shard = shard;
        }

        @Override
        public Receipt receipt(long sequence, long height, boolean witnessed, boolean stamped) throws IOException {
            Checkpoint covering = covering(shard, height, new Wanted(witnessed, stamped));
            return node.ledger(shard).database().receipt(sequence, covering).withheld();
        }
    }

    /**
     * Returns a checkpoint with the requested endorsements that covers at least {@code atLeast} blocks of a ledger on
     * this member.
     */
    public Checkpoint checkpoint(LedgerTarget target, long atLeast, Wanted wanted) throws IOException {
        return covering(target.shard(), Math.max(0, atLeast - 1), wanted);
    }

    private Checkpoint covering(int shard, long height, Wanted wanted) throws IOException {
        Checkpoint found = EndorsedNotes.covering(anchors.newest(shard), height, wanted);
        if (found == null) {
            anchors.hurry(shard, height + 1);
            found = EndorsedNotes.covering(anchors.newest(shard), height, wanted);
        }
        if (found == null) {
            throw new StoreException(ErrorCode.CONFLICT, EndorsedNotes.missing(height, wanted));
        }
        Node ledger = node.ledger(shard);
        if (ledger.database().engine().publishedBlocks() < found.treeSize()) {
            Task.await(ledger.awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
        if (ledger.database().engine().publishedBlocks() < found.treeSize()
                || !ledger.database().engine().rootAt(found.treeSize()).equals(found.root())) {
            throw new StoreException(
                    ErrorCode.CONFLICT,
                    "the anchors have a checkpoint of " + found.treeSize()
                            + " blocks that this ledger does not continue: run 'blockdb-cli audit'");
        }
        return found;
    }

    /**
     * Reissues a receipt against a checkpoint with the requested endorsements. Returns it unchanged if none are
     * requested.
     */
    public Receipt of(Receipt receipt, Wanted wanted) throws IOException {
        if (!wanted.any()) {
            return receipt;
        }
        long sequence = receipt.sequence();
        long height = receipt.height();
        NodeShards shards = node.shards();
        Receipt reissued = shards == null || endorsers == null
                ? new LocalEndorser(0).receipt(sequence, height, wanted.witnessed(), wanted.stamped())
                : endorsers
                        .service()
                        .call(
                                shards.all().layout().shardOf(ledgerOf(receipt)),
                                endorser -> endorser.receipt(sequence, height, wanted.witnessed(), wanted.stamped()));
        byte[] value = receipt.value();
        byte[] salt = receipt.salt();
        return value == null || salt == null ? reissued : reissued.withValue(value, salt);
    }

    /** Reissues each part of a transaction's bundle against a checkpoint with the requested endorsements. */
    public Bundle of(Bundle bundle, Wanted wanted) throws IOException {
        List<Bundle.Part> parts = new ArrayList<>();
        for (Bundle.Part part : bundle.parts()) {
            parts.add(part.withOutcome(of(part.outcome(), wanted)));
        }
        return new Bundle(parts);
    }

    /** Reissues each receipt in the proof of a write against a checkpoint with the requested endorsements. */
    public WriteProof of(WriteProof written, Wanted wanted) throws IOException {
        Receipt request = written.request();
        return new WriteProof(
                of(new Bundle(written.parts()), wanted).parts(),
                request == null ? null : of(request, wanted),
                written.salts());
    }

    private static LedgerId ledgerOf(Receipt receipt) {
        return receipt.blockHeader().ledgerId();
    }
}
