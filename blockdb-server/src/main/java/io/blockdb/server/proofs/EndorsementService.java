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
 * Moves proofs under a checkpoint that witnesses have cosigned or an authority has stamped. It takes what the anchors
 * have brought, and waits only for a checkpoint that is on its way.
 * A proof shows no more than before, so no further right is needed.
 *
 * <p>Threading: any thread. Calls block.
 */
public final class EndorsementService {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final Node node;
    private final AnchorScheduler anchors;
    private final NodeShards.@Nullable ServiceLocator<Endorser> holders;

    /** What a member offers for each ledger that it holds. */
    public interface Endorser {
        /** The receipt of an entry of a block, without its value. */
        Receipt receipt(long sequence, long height, boolean witnessed, boolean stamped) throws IOException;
    }

    EndorsementService(Node node, AnchorScheduler anchors) {
        NodeShards shards = node.shards();
        this.node = node;
        this.anchors = anchors;
        this.holders = shards == null ? null : shards.offer(Endorser.class, PATIENCE, LocalEndorser::new);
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

    /** The endorsed checkpoint of a ledger that this member holds, with at least a number of blocks. */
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

    /** The same receipt with what is wanted. */
    public Receipt of(Receipt receipt, Wanted wanted) throws IOException {
        if (!wanted.any()) {
            return receipt;
        }
        long sequence = receipt.sequence();
        long height = receipt.height();
        NodeShards shards = node.shards();
        Receipt moved = shards == null || holders == null
                ? new LocalEndorser(0).receipt(sequence, height, wanted.witnessed(), wanted.stamped())
                : holders.service()
                        .call(
                                shards.all().layout().shardOf(ledgerOf(receipt)),
                                holder -> holder.receipt(sequence, height, wanted.witnessed(), wanted.stamped()));
        byte[] value = receipt.value();
        byte[] salt = receipt.salt();
        return value == null || salt == null ? moved : moved.withValue(value, salt);
    }

    /** The same bundle with what is wanted in each part. */
    public Bundle of(Bundle bundle, Wanted wanted) throws IOException {
        List<Bundle.Part> parts = new ArrayList<>();
        for (Bundle.Part part : bundle.parts()) {
            parts.add(part.withOutcome(of(part.outcome(), wanted)));
        }
        return new Bundle(parts);
    }

    /** The same evidence of a write with what is wanted in each receipt. */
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
