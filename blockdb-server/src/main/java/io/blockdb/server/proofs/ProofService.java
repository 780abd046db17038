package io.blockdb.server.proofs;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.raft.ShardService;
import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.service.Consistency;
import io.blockdb.service.Cut;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.NotServedException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ReceiptRights;
import io.blockdb.service.StoreException;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the proofs that LEDGER.md defines: receipts, checkpoints, consistency proofs and state proofs.
 *
 * <p>Threading: any thread. Calls block.
 */
public final class ProofService {
    /** As a number of signatures: those of a majority, and of every other member that answers in time. */
    public static final int ALL_SIGNATURES = Integer.MAX_VALUE;

    /** A replica may have to read blocks back before it signs them. */
    private static final Duration PATIENCE = Duration.ofSeconds(40);

    private static final long TAIL_RETRY_NANOS = Duration.ofSeconds(5).toNanos();

    private final Node node;
    private final EndorsementService endorsements;
    private final EvidenceFiles evidence;
    private final NodeShards.@Nullable ServiceLocator<MemberProofCalls> provers;

    /** For each shard, {@link System#nanoTime} when another member has last failed to serve a tail. */
    private final Map<Integer, Long> tailFailedAt = new ConcurrentHashMap<>();

    public ProofService(Node node, AnchorScheduler anchors) {
        NodeShards shards = node.shards();
        this.node = node;
        this.endorsements = new EndorsementService(node, anchors);
        this.evidence = new EvidenceFiles(node, anchors);
        this.provers = shards == null
                ? null
                : shards.offer(
                        MemberProofCalls.class, PATIENCE, shard -> new LedgerProver(shards.node(shard), shards, true));
    }

    /** Adds cosignatures and time stamps to these proofs. */
    public EndorsementService endorsements() {
        return endorsements;
    }

    /** Puts these proofs into evidence files. */
    public EvidenceFiles evidence() {
        return evidence;
    }

    /** Makes the proofs of batches and transactions. */
    public WriteProofs writes() {
        return new WriteProofs(node, this);
    }

    BlockDb database(LedgerTarget target) throws IOException {
        return node.ledger(target.shard()).database();
    }

    /** The caller with the rights that hold for what was just read of a ledger. Shard 0 has the rights itself. */
    public static Caller reader(LedgerTarget target) throws IOException {
        AccessGuard guard = target.guard();
        return target.shard() == 0 ? guard.now() : Task.await(guard.current(Consistency.LINEARIZABLE, 0));
    }

    /**
     * The receipt of an entry of a key, or null if there is none.
     *
     * @param sequence the entry's sequence, or -1 for the newest entry
     */
    public @Nullable Receipt receipt(LedgerTarget target, TableName table, byte[] key, long sequence, boolean cosigned)
            throws IOException {
        // Only the entry of an erasure says whose it is. So a reader learns nothing of one that it does not get.
        boolean erasure = table.equals(ReceiptRights.ERASURES);
        if (!erasure) {
            requireReceipt(target.guard().now(), table, key, null);
        }
        Receipt receipt = of(target, prover -> Optional.ofNullable(prover.receipt(table, key, sequence, cosigned)))
                .orElse(null);
        if (receipt != null) {
            return shown(target, isHere(target) ? target.guard().now() : reader(target), receipt);
        }
        if (erasure) {
            target.guard().now().requireAudit();
        }
        return null;
    }

    /** Makes the receipts for one page of a scan. */
    public PageReceipts pageReceipts(TableName table, boolean cosigned) {
        return new PageReceipts(this, table, cosigned);
    }

    /** The receipt of the entry with a sequence. */
    public Receipt receipt(LedgerTarget target, long sequence, boolean cosigned) throws IOException {
        Receipt receipt = of(target, prover -> prover.receiptAt(sequence, cosigned));
        return shown(target, reader(target), receipt);
    }

    /**
     * One page of a proof of state.
     *
     * @param beforeReading runs after the wait for a root, and before the page takes memory; it may run twice
     */
    public StateProof state(LedgerTarget target, StateRequest request, Runnable beforeReading) throws IOException {
        return state(target, request, null, beforeReading).page();
    }

    /**
     * As {@link #state(LedgerTarget, StateRequest, Runnable)}. Rights are granted for whole tables, so the caller could
     * get each receipt of a tail by itself.
     *
     * @param known the tail that the caller has checked last; null if it takes none
     */
    public TailedProof state(
            LedgerTarget target, StateRequest request, TailedProof.@Nullable Known known, Runnable beforeReading)
            throws IOException {
        boolean unused = seesValue(target.guard().now(), request.table());
        switch (request.kind()) {
            case KEY, HISTORY -> target.guard().logRead("proof", request.table(), request.key());
            case PREFIX -> target.guard().logRead("proof", request.table(), KeyRange.prefix(request.key()));
            case RANGE ->
                target.guard().logRead("proof", request.table(), KeyRange.between(request.key(), request.end()));
        }
        boolean here = isHere(target);
        TailedProof proof;
        if (here) {
            LedgerProver prover = new LedgerProver(node.ledger(target.shard()), node.shards(), false);
            proof = known == null
                    ? new TailedProof(prover.state(request, beforeReading), null)
                    : prover.stateWithTail(request, known, beforeReading);
        } else {
            beforeReading.run();
            proof = stateOfAnother(target.shard(), request, known);
        }
        return seesValue(here ? target.guard().now() : reader(target), request.table()) ? proof : proof.withheld();
    }

    /**
     * A member of an older release does not serve tails. So after a failed attempt, the shard is not asked for a while.
     */
    private TailedProof stateOfAnother(int shard, StateRequest request, TailedProof.@Nullable Known known)
            throws IOException {
        Long failed = tailFailedAt.get(shard);
        if (known != null && provers != null && (failed == null || System.nanoTime() - failed > TAIL_RETRY_NANOS)) {
            try {
                return provers.service().tryRemote(shard, prover -> prover.stateWithTail(request, known));
            } catch (NotServedException | OutcomeUnknownException e) {
                tailFailedAt.put(shard, System.nanoTime());
            }
        }
        return new TailedProof(ask(shard, prover -> prover.state(request)), null);
    }

    /** Waits until the next proof of a ledger covers every acknowledged write. Other members do that by themselves. */
    public void awaitCurrent(LedgerTarget target) throws IOException {
        if (isHere(target)) {
            Task.await(node.ledger(target.shard()).awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
    }

    /** Whether this member holds a ledger. */
    public boolean isHere(LedgerTarget target) throws IOException {
        NodeShards shards = node.shards();
        return shards == null || shards.store().isHere(target.shard());
    }

    /** Asks this member's replica as it is, or else a member that holds the ledger. */
    <R> R of(LedgerTarget target, ShardService.Call<MemberProofCalls, R> call) throws IOException {
        return isHere(target)
                ? call.on(new LedgerProver(node.ledger(target.shard()), node.shards(), false))
                : ask(target.shard(), call);
    }

    /** A reader gets the system entries about its tables with their values, but not the reason of an erasure. */
    static Receipt shown(LedgerTarget target, Caller caller, Receipt receipt) throws IOException {
        TableName table = TableName.of(receipt.table());
        requireReceipt(caller, table, receipt.key(), receipt.value());
        target.guard().logRead("receipt", table, receipt.key());
        boolean open = table.isSystem() && !table.isWithheld() && !table.equals(ReceiptRights.ERASURES);
        return open || caller.mayRead(table) ? receipt : receipt.withheld();
    }

    private static void requireReceipt(Caller caller, TableName table, byte[] key, byte @Nullable [] value)
            throws IOException {
        if (!caller.receiptRights().sees(table, key, value)) {
            caller.requireAudit();
        }
    }

    /**
     * A caller who may audit but not read gets the proof without the value. A caller who may do neither must not learn
     * that the entry exists.
     */
    private static boolean seesValue(Caller caller, TableName table) {
        boolean reads = caller.mayRead(table);
        if (!reads && !caller.mayAudit()) {
            caller.requireRead(table);
        }
        return reads;
    }

    /**
     * The evidence of a moment, for a read of a table.
     *
     * @param at what has led to the moment
     */
    public MomentProof moment(
            LedgerTarget target, TableName table, StoreSnapshot moment, ReadPoint at, boolean cosigned)
            throws IOException {
        Caller caller = Task.await(target.guard().current(Consistency.LINEARIZABLE, 0));
        boolean unused = seesValue(caller, table);
        ReceiptRights rights = caller.receiptRights();
        Cut cut = moment.cut();
        NodeShards shards = node.shards();
        if (shards == null || !cut.hasShards()) {
            return moment(target.shard(), cut.height(0), at, false, rights, cosigned);
        }
        long unusedEntries = moment.entries(); // Fails if a shard lacks its block.
        List<String> late = shards.all().reads().late(table, cut);
        List<MomentProof> all =
                shards.all().each(shard -> moment(shard, cut.height(shard), at, true, rights, cosigned));
        return new MomentProof(
                all.stream().flatMap(each -> each.ledgers().stream()).toList(),
                late,
                all.stream().flatMap(each -> each.headers().stream()).toList());
    }

    /** The moment in one ledger. Where the caller may see no entry of a block, it gets the header alone. */
    private MomentProof moment(
            int shard, long height, ReadPoint at, boolean inCut, ReceiptRights rights, boolean cosigned)
            throws IOException {
        // A block that is fixed shows its time in answer to any time.
        Long micros = at.cut() != null ? Long.valueOf(0) : at.micros();
        boolean fixed = inCut || at.cut() != null;
        MomentProof.Ledger seen = ask(shard, prover -> prover.moment(height, micros, fixed, rights, cosigned));
        if (micros == null || rights.audits() || (seen.block() != null && seen.next() != null)) {
            return new MomentProof(List.of(seen), List.of());
        }
        MomentProof.Ledger all =
                ask(shard, prover -> prover.moment(height, micros, fixed, ReceiptRights.ALL, cosigned));
        List<MomentProof.Header> headers = Stream.of(all.block(), all.next())
                .filter(Objects::nonNull)
                .map(MomentProof.Header::of)
                .toList();
        boolean same = all.height() == seen.height() && all.checkpoint().equals(seen.checkpoint());
        MomentProof.Ledger ledger = same ? seen : new MomentProof.Ledger(all.height(), all.checkpoint(), null, null);
        return new MomentProof(List.of(ledger), List.of(), headers);
    }

    /** The newest checkpoint, or a new one if that has fewer blocks than asked. */
    public Checkpoint checkpoint(LedgerTarget target, long atLeast, boolean cosigned) throws IOException {
        BlockDb db = database(target);
        long blocks = db.snapshot().height() + 1;
        if (atLeast > blocks) {
            throw new StoreException(
                    ErrorCode.NOT_FOUND, "there is no checkpoint of " + atLeast + " blocks: the ledger has " + blocks);
        }
        Checkpoint newest = cosigned ? node.ledger(target.shard()).cosignedCheckpoint() : db.newestCheckpoint();
        return newest == null || newest.treeSize() < atLeast ? db.checkpoint() : newest;
    }

    /** As {@link MemberProofCalls#growth}. */
    public GrowthProof growth(LedgerTarget target, long from, long to) throws IOException {
        return of(target, prover -> prover.growth(from, to));
    }

    /** As {@link BlockDb#stolenKeys}. */
    public Map<String, KeyEnd> stolenKeys(LedgerTarget target) throws IOException {
        return database(target).stolenKeys();
    }

    /** As {@link BlockDb#keys}. */
    public List<LedgerKey> keys(LedgerTarget target) throws IOException {
        return database(target).keys();
    }

    /**
     * Says why a client could not verify a write to a ledger. Returns null if it could, or if this member does not hold
     * the ledger.
     */
    public @Nullable String refusal(LedgerTarget target, KeyPrecondition client) throws IOException {
        if (!isHere(target) || client.holdsFor(KeyPrecondition.signing(database(target)))) {
            return null;
        }
        // This replica may still lack the client's key.
        awaitCurrent(target);
        List<LedgerKey> signing = KeyPrecondition.signing(database(target));
        return client.holdsFor(signing) ? null : client.refusal(signing);
    }

    <R> R ask(int shard, ShardService.Call<MemberProofCalls, R> call) throws IOException {
        return provers == null
                ? call.on(new LedgerProver(node, null, true))
                : provers.service().call(shard, call);
    }

    /** For each ledger, a checkpoint that covers every write that it has acknowledged. */
    public List<MemberProofCalls.Signed> checkpoints(boolean cosigned) throws IOException {
        ShardService.Call<Integer, MemberProofCalls.Signed> sign =
                shard -> ask(shard, prover -> prover.checkpoint(cosigned));
        NodeShards shards = node.shards();
        return shards == null ? List.of(sign.on(0)) : shards.all().each(sign);
    }
}
