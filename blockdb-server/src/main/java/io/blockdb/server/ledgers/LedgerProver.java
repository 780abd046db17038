package io.blockdb.server.ledgers;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes proofs from a ledger that this server holds. It checks no rights.
 *
 * <p>Threading: any thread. Calls block.
 */
final class LedgerProver implements Prover {
    private final Node node;

    /** Whether receipts and consistency proofs wait until this replica has every acknowledged write. */
    private final boolean catchesUp;

    LedgerProver(Node node, boolean catchesUp) {
        this.node = node;
        this.catchesUp = catchesUp;
    }

    @Override
    public @Nullable Receipt receipt(TableName table, byte[] key, long sequence, boolean cosigned) throws IOException {
        BlockDb db = catchesUp ? current() : node.database();
        Receipt receipt = sequence < 0 ? db.receipt(table, key) : signed(db, sequence);
        if (receipt == null || !Arrays.equals(receipt.key(), key)) {
            return null;
        }
        return cosigned ? db.receipt(receipt.sequence(), node.cosignedCheckpoint()) : receipt;
    }

    @Override
    public Receipt receiptAt(long sequence, boolean cosigned) throws IOException {
        BlockDb db = catchesUp ? current() : node.database();
        Receipt receipt = signed(db, sequence);
        return cosigned ? db.receipt(sequence, node.cosignedCheckpoint()) : receipt;
    }

    private static Receipt signed(BlockDb db, long sequence) throws IOException {
        try {
            return db.receipt(sequence);
        } catch (IllegalArgumentException e) {
            throw new StoreException(ErrorCode.NOT_FOUND, String.valueOf(e.getMessage()));
        }
    }

    @Override
    public GrowthProof growth(long from, long to) throws IOException {
        BlockDb db = catchesUp ? current() : node.database();
        Checkpoint newest = db.newestCheckpoint();
        if (newest == null || newest.treeSize() < from) {
            newest = db.checkpoint();
        }
        long end = to < 0 ? newest.treeSize() : to;
        return new GrowthProof(db.consistency(from, end), newest.treeSize() == end ? newest.note() : null);
    }

    @Override
    public Signed checkpoint(boolean cosigned) throws IOException {
        BlockDb db = current();
        Checkpoint signed = cosigned ? node.cosignedCheckpoint() : db.checkpoint();
        return new Signed(
                signed.origin().ledgerId(),
                signed.treeSize(),
                signed.note(),
                db.keys().stream().map(key -> key.key().toString()).toList());
    }

    @Override
    public Bundle.@Nullable Part part(String transaction, boolean cosigned) throws IOException {
        BlockDb db = current();
        TransactionOutcome outcome = db.transactions().outcome(transaction);
        if (outcome == null || !outcome.committed()) {
            return null;
        }
        Receipt receipt =
                cosigned ? db.receipt(outcome.sequence(), node.cosignedCheckpoint()) : db.receipt(outcome.sequence());
        try (LedgerCursor cursor = db.engine().blocksFrom(receipt.height())) {
            LedgerBlock block = Objects.requireNonNull(cursor.next());
            return Bundle.Part.of(
                    receipt,
                    IntStream.range(0, block.entryCount())
                            .mapToObj(block::leafBytes)
                            .toList());
        } catch (MalformedException e) {
            throw new IOException("block " + receipt.height() + " has an invalid entry: " + e.getMessage(), e);
        }
    }

    private BlockDb current() throws IOException {
        Task.await(node.awaitCurrent(Consistency.LINEARIZABLE, 0));
        return node.database();
    }
}
