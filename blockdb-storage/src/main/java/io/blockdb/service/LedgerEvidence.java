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
 * Builds two kinds of proof from a ledger in this process: which block a point in time corresponds to, and what a batch
 * or transaction wrote.
 *
 * <p>Threading: thread-safe. Calls block.
 *
 * @param checkpoints returns a checkpoint that covers every write acknowledged before the call, such as
 *     {@code db::checkpoint}
 * @param cosigner supplies cosigned checkpoints for the proofs of writes; null if the database's own signature is
 *     enough
 */
public record LedgerEvidence(
        BlockDb db, Task<Checkpoint> checkpoints, @Nullable Cosigner cosigner) {
    /** Obtains checkpoints that several cluster members have signed. */
    @FunctionalInterface
    public interface Cosigner {
        /** Returns a cosigned checkpoint that covers at least this many blocks. */
        Checkpoint covering(long blocks) throws IOException;
    }

    /**
     * Returns this ledger's part of the proof of a snapshot: a checkpoint that covers the snapshot and, if a time was
     * requested, the headers of the blocks just before and after that time.
     *
     * @param height the height of the snapshot's last block
     * @param micros the requested time that was resolved to that block, in microseconds since the Unix epoch; null if
     *     no time was requested
     * @param inCut whether the block belongs to a consistent cross-shard snapshot, so that its height must not change
     * @param permissions determines which block headers the caller may see
     */
    public MomentProof.Ledger moment(long height, @Nullable Long micros, boolean inCut, ReceiptRights permissions)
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
        // A block with a timestamp up to the requested time may still have been in flight when the height was resolved.
        // With a single ledger, advance to include such blocks. In a cross-shard snapshot, advancing one ledger could
        // break consistency.
        long last = height;
        while (!inCut && last + 1 < size && db.block(last + 1).timestamp() <= micros) {
            last++;
        }
        boolean nextProves = last + 1 < size && db.block(last + 1).timestamp() + MomentProof.SLACK_MICROS > micros;
        return new MomentProof.Ledger(
                last,
                checkpoint.note(),
                header(last, checkpoint, permissions),
                nextProves ? header(last + 1, checkpoint, permissions) : null);
    }

    /**
     * Returns a receipt that proves a block's header. A receipt discloses its entry, so this picks an entry of the
     * block that the caller may see or has written, and omits the value. Returns null if the block has no such entry.
     */
    private @Nullable Receipt header(long height, Checkpoint checkpoint, ReceiptRights permissions) throws IOException {
        LedgerBlock block = block(height);
        for (int index = 0; index < block.entryCount(); index++) {
            EntryLeaf leaf = block.leaf(index);
            boolean own = !permissions.author().isEmpty()
                    && permissions.author().equals(Author.parse(leaf.author()).principal())
                    && !leaf.table().isSystem();
            byte[] erasure =
                    leaf.isOf(ReceiptRights.ERASURES) ? block.value(index).value() : null;
            if (own || permissions.sees(leaf.table(), leaf.key(), erasure)) {
                return db.receipt(block.header().firstSequence() + index, checkpoint)
                        .withheld();
            }
        }
        return null;
    }

    /**
     * Returns the proof of the batch that an author wrote with a request id; null if there is no such batch, or the id
     * has expired.
     */
    public @Nullable WriteProof ofRequest(String author, byte[] requestId) throws IOException {
        long sequence = db.shard().request(author, requestId);
        return sequence < 0 ? null : batchEndingAt(sequence);
    }

    /**
     * Returns the proof of what a transaction wrote in this ledger; null unless this ledger records the transaction as
     * committed or, in a participant shard, as done.
     */
    public @Nullable WriteProof ofTransaction(String id) throws IOException {
        TransactionOutcome outcome = db.transactions().outcome(id);
        return outcome == null || !outcome.committed() ? null : batchEndingAt(outcome.sequence());
    }

    private WriteProof batchEndingAt(long sequence) throws IOException {
        Receipt last = receipt(sequence);
        LedgerBlock body = db.engine().bodyOf(sequence);
        // Reread a block with salted values from the ledger. Salts must never be cached, because they can be erased.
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

    /**
     * Returns the receipt of an entry, against an existing checkpoint if possible. A committed write is final, so any
     * checkpoint that covers the entry is enough. A new checkpoint would only cost the client a further check.
     */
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

    /**
     * Returns an entry's salt: empty if the entry is unsalted, and null if its value is withheld or erased. An erasure
     * takes effect once it is committed, even while the bytes are still on disk.
     */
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

    /**
     * Returns this ledger's part of a transaction's bundle, given the receipt of the transaction's outcome entry in
     * {@code _tx}.
     */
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
