package io.blockdb.service;

import io.blockdb.base.Author;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.WriteProof;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the evidence of moments and of writes from a ledger in this process.
 *
 * <p>Threading: any thread. Calls block.
 *
 * @param checkpoints gives a checkpoint that covers every write answered before, such as {@code db::checkpoint}
 * @param cosigner null if the evidence of a write needs only the database's own signature
 */
public record LedgerEvidence(
        BlockDb db, Task<Checkpoint> checkpoints, @Nullable Cosigner cosigner) {
    /** Has several members sign. */
    @FunctionalInterface
    public interface Cosigner {
        /** A checkpoint of at least this many blocks. */
        Checkpoint covering(long blocks) throws IOException;
    }

    /**
     * The evidence of a moment in this ledger.
     *
     * @param height the last block of the moment
     * @param micros the time that has led to that block; null if none was asked for
     * @param inCut whether the block belongs to a closed cut of several shards
     * @param rights decide which headers are shown
     */
    public MomentProof.Ledger moment(long height, @Nullable Long micros, boolean inCut, ReceiptRights rights)
            throws IOException {
        Checkpoint checkpoint = checkpoints.run();
        long size = checkpoint.treeSize();
        if (height >= size) {
            throw new StoreException(
                    ErrorCode.UNAVAILABLE, "block " + height + " is not signed yet: the checkpoint has " + size);
        }
        if (micros == null) {
            return new MomentProof.Ledger(height, checkpoint.note(), null, null);
        }
        // A block may have been on its way when the height was found. One ledger can take it in, but a cut cannot.
        long last = height;
        while (!inCut && last + 1 < size && db.block(last + 1).timestamp() <= micros) {
            last++;
        }
        boolean nextProves = last + 1 < size && db.block(last + 1).timestamp() + MomentProof.SLACK_MICROS > micros;
        return new MomentProof.Ledger(
                last,
                checkpoint.note(),
                header(last, checkpoint, rights),
                nextProves ? header(last + 1, checkpoint, rights) : null);
    }

    /**
     * The receipt of an entry of a block that the caller may see or has written; null if there is none. The header of
     * another block would let the caller test guesses of its entries.
     */
    private @Nullable Receipt header(long height, Checkpoint checkpoint, ReceiptRights rights) throws IOException {
        LedgerBlock block = block(height);
        for (int index = 0; index < block.entryCount(); index++) {
            EntryLeaf leaf = block.leaf(index);
            boolean own = !rights.author().isEmpty()
                    && rights.author().equals(Author.parse(leaf.author()).principal())
                    && !leaf.table().isSystem();
            byte[] erasure =
                    leaf.isOf(ReceiptRights.ERASURES) ? block.value(index).value() : null;
            if (own || rights.sees(leaf.table(), leaf.key(), erasure)) {
                return db.receipt(block.header().firstSequence() + index, checkpoint)
                        .withheld();
            }
        }
        return null;
    }

    /** The batch that an author has written with a request id; null if there is none, or if the id has expired. */
    public @Nullable WriteProof ofRequest(String author, byte[] requestId) throws IOException {
        long sequence = db.shard().request(author, requestId);
        return sequence < 0 ? null : batchEndingAt(sequence);
    }

    /** What a transaction has written in this ledger; null unless it is committed or done here. */
    public @Nullable WriteProof ofTransaction(String id) throws IOException {
        TransactionOutcome outcome = db.transactions().outcome(id);
        return outcome == null || !outcome.committed() ? null : batchEndingAt(outcome.sequence());
    }

    private WriteProof batchEndingAt(long sequence) throws IOException {
        Receipt last = receipt(sequence);
        LedgerBlock body = db.engine().bodyOf(sequence);
        // No cache may hold a salt, because it can be erased.
        LedgerBlock block = body.hasSaltedValues() ? block(last.height()) : body;
        Bundle.Part part;
        try {
            part = Bundle.Part.ofBatch(last, leaves(block));
        } catch (MalformedException e) {
            throw block.corrupt(e.getMessage());
        }
        Snapshot now = db.snapshot();
        List<byte @Nullable []> salts = new ArrayList<>();
        int end = (int) last.entryIndex();
        for (int index = end - part.entries().size(); index < end; index++) {
            salts.add(salt(block, index, now));
        }
        return new WriteProof(List.of(part), null, salts);
    }

    /** A write is final, so any checkpoint that covers it will do. Each new one costs its holder a check. */
    private Receipt receipt(long sequence) throws IOException {
        if (cosigner != null) {
            return db.receipt(
                    sequence,
                    cosigner.covering(db.engine().bodyOf(sequence).header().height() + 1));
        }
        try {
            return db.receipt(sequence);
        } catch (CheckpointPendingException e) {
            return db.receipt(sequence, checkpoints.run());
        }
    }

    /** An erasure counts from its entry on, also while the bytes are still on the disk. */
    private static byte @Nullable [] salt(LedgerBlock block, int index, Snapshot now) throws IOException {
        if (block.saltLength(index) == 0) {
            return new byte[0];
        }
        byte[] erasure = ByteBuffer.allocate(Long.BYTES)
                .putLong(block.header().firstSequence() + index)
                .array();
        boolean hidden =
                block.leaf(index).table().isWithheld() || now.newestSequence(ReceiptRights.ERASURES, erasure) >= 0;
        return hidden || block.value(index).isErased()
                ? null
                : block.value(index).salt();
    }

    /** The part of a bundle that ends with the receipt of an entry in {@code _tx}. */
    public Bundle.Part part(Receipt outcome) throws IOException {
        LedgerBlock block = db.engine().bodyOf(outcome.sequence());
        try {
            return Bundle.Part.of(outcome, leaves(block));
        } catch (MalformedException e) {
            throw block.corrupt(e.getMessage());
        }
    }

    private static List<byte[]> leaves(LedgerBlock block) {
        return IntStream.range(0, block.entryCount()).mapToObj(block::leafBytes).toList();
    }

    private LedgerBlock block(long height) throws IOException {
        try (LedgerCursor cursor = db.engine().blocksFrom(height)) {
            return Objects.requireNonNull(cursor.fewBlocks().next());
        }
    }
}
