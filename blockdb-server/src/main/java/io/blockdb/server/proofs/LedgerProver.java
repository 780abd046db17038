package io.blockdb.server.proofs;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.service.Consistency;
import io.blockdb.service.EntryKey;
import io.blockdb.service.LedgerEvidence;
import io.blockdb.service.LocalProofs;
import io.blockdb.service.ReceiptRights;
import io.blockdb.service.Task;
import io.blockdb.shards.OutcomeEntry;
import io.blockdb.shards.Shards;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates proofs from this server's replica of one ledger. It checks no permissions.
 *
 * <p>Threading: thread-safe. Calls block.
 */
final class LedgerProver implements MemberProofCalls {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerProver.class);

    private final Node node;

    /**
     * Whether receipts, state proofs and consistency proofs first wait until this replica has applied every
     * acknowledged write.
     */
    private final boolean catchesUp;

    /** The cluster's shards; null if the database is not sharded. */
    private final @Nullable NodeShards shards;

    /** The number of members whose signatures to collect for the cosigned proof of a write. */
    private final int signatures;

    LedgerProver(Node node, @Nullable NodeShards shards, boolean catchesUp) {
        this(node, shards, catchesUp, ProofService.ALL_SIGNATURES);
    }

    private LedgerProver(Node node, @Nullable NodeShards shards, boolean catchesUp, int signatures) {
        this.shards = shards;
        this.node = node;
        this.catchesUp = catchesUp;
        this.signatures = signatures;
    }

    /** Returns a copy of this prover that needs only {@code required} members' signatures for the proof of a write. */
    LedgerProver requiring(int required) {
        return new LedgerProver(node, shards, catchesUp, required);
    }

    @Override
    public @Nullable Receipt receipt(TableName table, byte[] key, long sequence, boolean cosigned) throws IOException {
        BlockDb db = catchesUp ? current() : node.database();
        Receipt receipt = sequence < 0 ? db.receipt(table, key) : signed(db, new EntryKey(sequence, table, key));
        if (receipt == null || !Arrays.equals(receipt.key(), key)) {
            return null;
        }
        return cosigned ? db.engine().receipt(table, key, receipt.sequence(), node.cosignedCheckpoint()) : receipt;
    }

    @Override
    public Receipt receiptAt(long sequence, boolean cosigned) throws IOException {
        BlockDb db = catchesUp ? current() : node.database();
        Receipt receipt = signed(db, EntryKey.of(sequence));
        return cosigned ? db.receipt(sequence, node.cosignedCheckpoint()) : receipt;
    }

    private static Receipt signed(BlockDb db, EntryKey entry) throws IOException {
        return new LocalProofs(db, false).receiptAtSequence(entry);
    }

    @Override
    public StateProof state(StateRequest request) throws IOException {
        return state(request, () -> {});
    }

    /**
     * Returns one page of a state proof.
     *
     * @param beforeReading runs after the wait for a table root, and before memory is allocated for the page
     */
    StateProof state(StateRequest request, Runnable beforeReading) throws IOException {
        awaitEntries(request.table());
        StateProof proof = node.database().provedTables().prove(request.question(), request.limit(), beforeReading);
        return request.cosigned() ? cosigned(proof) : proof;
    }

    @Override
    public TailedProof stateWithTail(StateRequest request, TailedProof.Known known) throws IOException {
        return stateWithTail(request, known, () -> {});
    }

    /**
     * Returns the proof of a key's newest entry, as a state proof plus the <i>tail</i>: the entries written to the
     * table since the table root that the proof uses.
     *
     * @param beforeReading runs after the wait for a table root, and before memory is allocated for the page; it may
     *     run twice
     */
    TailedProof stateWithTail(StateRequest request, TailedProof.Known known, Runnable beforeReading)
            throws IOException {
        awaitEntries(request.table());
        TailedProof proof = node.database().provedTables().proveWithTail(request.question(), known, beforeReading);
        if (!request.cosigned()) {
            return proof;
        }
        TailedProof.Tail tail = proof.tail();
        if (tail == null) {
            return new TailedProof(cosigned(proof.page()), null);
        }
        try {
            StateProof page = cosigned(proof.page());
            Checkpoint count = node.cosigned(own(tail.count()));
            if (signatures(count) >= signatures(own(page.receipt().checkpoint()))) {
                return new TailedProof(page, tail.signedAs(count.note()));
            }
        } catch (CannotSignException | CheckpointPendingException e) {
            LOG.debug("the members have not signed a tail of table '{}'", request.table(), e);
        }
        // Too few members have signed the entries after the table root (the tail). Fall back to a plain proof against
        // the next root, which a member may confirm even if it cannot count the tail's entries, or has skipped this
        // root.
        return new TailedProof(state(request, beforeReading), null);
    }

    private StateProof cosigned(StateProof proof) throws IOException {
        Checkpoint all = node.cosigned(own(proof.receipt().checkpoint()));
        return new StateProof(
                node.database().receipt(proof.receipt().sequence(), all), proof.next(), proof.runs(), proof.entries());
    }

    private static int signatures(Checkpoint signed) {
        return signed.signedNote().signatures().size();
    }

    static Checkpoint own(String note) {
        try {
            return Checkpoint.parse(note);
        } catch (MalformedException e) {
            throw new IllegalStateException("a checkpoint that was just signed cannot be parsed", e);
        }
    }

    /**
     * Waits until this replica's ledger has the entries of all acknowledged writes to a table, including those of
     * committed cross-shard transactions. If {@link #catchesUp} is false, this does not first catch up with the leader.
     */
    void awaitEntries(TableName table) throws IOException {
        BlockDb db = catchesUp ? current() : node.database();
        if (shards != null && finishParts(shards.all(), db, table)) {
            Task.await(node.awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
    }

    /**
     * Resolves the committed cross-shard transactions that are still prepared in this shard and write to a table, and
     * returns whether there were any. Such a transaction is acknowledged before its participants write their entries,
     * but a proof can show only entries.
     */
    private static boolean finishParts(Shards all, BlockDb db, TableName table) throws IOException {
        boolean any = false;
        for (OpenPart part : db.shard().open(db.snapshot())) {
            OutcomeEntry outcomeEntry =
                    part.keys().writtenTables().contains(table) ? all.decision(part.transaction()) : null;
            if (outcomeEntry != null) {
                all.complete(part.transaction(), outcomeEntry);
                any = true;
            }
        }
        return any;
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
        Set<String> stolen = db.stolenKeys().keySet();
        return new Signed(
                signed.origin().ledgerId(),
                signed.treeSize(),
                signed.note(),
                db.keys().stream()
                        .filter(key -> !stolen.contains(key.key().keyId()))
                        .map(key -> key.key().toString())
                        .toList());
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
        return evidence(db, cosigned).part(receipt);
    }

    @Override
    public MomentProof.Ledger moment(
            long height, @Nullable Long micros, boolean inCut, ReceiptRights rights, boolean cosigned)
            throws IOException {
        return evidence(current(), cosigned).moment(height, micros, inCut, rights);
    }

    @Override
    public Optional<WriteProof> ofRequest(String author, byte[] requestId, boolean cosigned) throws IOException {
        // A committed write is final, so try the local state first, and catch up only if the write is missing.
        WriteProof known = evidence(node.database(), cosigned).ofRequest(author, requestId);
        return Optional.ofNullable(
                known != null ? known : evidence(current(), cosigned).ofRequest(author, requestId));
    }

    @Override
    public Optional<WriteProof> ofTransaction(String id, boolean cosigned) throws IOException {
        return Optional.ofNullable(evidence(current(), cosigned).ofTransaction(id));
    }

    private LedgerEvidence evidence(BlockDb db, boolean cosigned) {
        return cosigned
                ? new LedgerEvidence(
                        db, node::cosignedCheckpoint, blocks -> node.cosignedCheckpoint(blocks, signatures))
                : new LedgerEvidence(db, db::checkpoint, null);
    }

    private BlockDb current() throws IOException {
        Task.await(node.awaitCurrent(Consistency.LINEARIZABLE, 0));
        return node.database();
    }
}
