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
 * Serves the proofs that LEDGER.md defines: receipts, checkpoints, consistency proofs and state proofs. It checks the
 * caller's permissions for the entries that a proof reveals, and calls another member if this one does not store the
 * shard.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public final class ProofService {
    /**
     * A signature count that requests the signatures of a majority, plus those of every other member that responds in
     * time.
     */
    public static final int ALL_SIGNATURES = Integer.MAX_VALUE;

    /**
     * The timeout for a proof request to another member. It is long because that member may have to reread blocks from
     * disk (read-back verification) before it can sign them.
     */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(40);

    private static final long TAIL_RETRY_NANOS = Duration.ofSeconds(5).toNanos();

    private final Node node;
    private final EndorsementService endorsements;
    private final EvidenceFiles evidence;
    private final NodeShards.@Nullable ServiceLocator<MemberProofCalls> provers;

    /**
     * For each shard, the {@link System#nanoTime} of the last failed {@link MemberProofCalls#stateWithTail} call to
     * another member.
     */
    private final Map<Integer, Long> tailFailedAt = new ConcurrentHashMap<>();

    public ProofService(Node node, AnchorScheduler anchors) {
        NodeShards shards = node.shards();
        this.node = node;
        this.endorsements = new EndorsementService(node, anchors);
        this.evidence = new EvidenceFiles(node, anchors);
        this.provers = shards == null
                ? null
                : shards.offer(
                        MemberProofCalls.class,
                        CALL_TIMEOUT,
                        shard -> new LedgerProver(shards.node(shard), shards, true));
    }

    /** Returns the service that reissues proofs with witness cosignatures and timestamps. */
    public EndorsementService endorsements() {
        return endorsements;
    }

    /** Returns the service that creates evidence files. */
    public EvidenceFiles evidence() {
        return evidence;
    }

    /** Returns the service for the proofs of whole batches and transactions. */
    public WriteProofs writes() {
        return new WriteProofs(node, this);
    }

    BlockDb database(LedgerTarget target) throws IOException {
        return node.ledger(target.shard()).database();
    }

    /**
     * Returns the caller, for authorising a read of the target's ledger that has already happened. The caller's
     * permissions are at least as recent as that read. They are stored in shard 0, so after a read of any other shard,
     * this waits for the local replica of shard 0 to catch up.
     */
    public static Caller reader(LedgerTarget target) throws IOException {
        AccessGuard guard = target.guard();
        return target.shard() == 0 ? guard.now() : Task.await(guard.current(Consistency.LINEARIZABLE, 0));
    }

    /**
     * Returns the receipt of one of a key's entries, with the value if the caller may read it; null if there is no such
     * entry.
     *
     * @param sequence the entry's sequence, or -1 for the key's newest entry
     */
    public @Nullable Receipt receipt(LedgerTarget target, TableName table, byte[] key, long sequence, boolean cosigned)
            throws IOException {
        // The receipt of an erasure is visible to those who may read the table whose value was erased. That table is
        // named only in the erasure entry's value, so permissions are checked after the entry is read. If there is no
        // entry, a non-auditor gets the same permission error, which hides whether the erasure exists.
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

    /** Returns a factory for the receipts of one page of a scan, which share a checkpoint. */
    public PageReceipts pageReceipts(TableName table, boolean cosigned) {
        return new PageReceipts(this, table, cosigned);
    }

    /** Returns the receipt of the entry at a sequence, with the value if the caller may read it. */
    public Receipt receipt(LedgerTarget target, long sequence, boolean cosigned) throws IOException {
        Receipt receipt = of(target, prover -> prover.receiptAt(sequence, cosigned));
        return shown(target, reader(target), receipt);
    }

    /**
     * Returns one page of a state proof.
     *
     * @param beforeReading runs after the wait for a table root, and before memory is allocated for the page; it may
     *     run twice
     */
    public StateProof state(LedgerTarget target, StateRequest request, Runnable beforeReading) throws IOException {
        return state(target, request, null, beforeReading).page();
    }

    /**
     * Returns one page of a state proof like {@link #state(LedgerTarget, StateRequest, Runnable)}, optionally with the
     * <i>tail</i>: the entries written to the table since its latest root. The tail needs no further permission check,
     * because permissions apply to whole tables.
     *
     * @param known the tail that the caller has last verified; null if the caller does not accept tails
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
            proof = remoteState(target.shard(), request, known);
        }
        return seesValue(here ? target.guard().now() : reader(target), request.table()) ? proof : proof.withheld();
    }

    /**
     * Fetches a state proof from another member that stores the shard. A member of an older release does not serve
     * {@link MemberProofCalls#stateWithTail}. So once that call has failed for a shard, only plain proofs are requested
     * from the shard for a while.
     */
    private TailedProof remoteState(int shard, StateRequest request, TailedProof.@Nullable Known known)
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

    /**
     * Waits until this member's replica of a ledger has applied every acknowledged write. Does nothing if the ledger is
     * on other members, which catch up by themselves before each proof.
     */
    public void awaitCurrent(LedgerTarget target) throws IOException {
        if (isHere(target)) {
            Task.await(node.ledger(target.shard()).awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
    }

    /** Returns whether this member stores a replica of the target's ledger. */
    public boolean isHere(LedgerTarget target) throws IOException {
        NodeShards shards = node.shards();
        return shards == null || shards.store().isHere(target.shard());
    }

    /**
     * Runs a proof call on this member's replica of the ledger, without catching up first. If this member has no
     * replica, runs the call on a member that has one.
     */
    <R> R of(LedgerTarget target, ShardService.Call<MemberProofCalls, R> call) throws IOException {
        return isHere(target)
                ? call.on(new LedgerProver(node.ledger(target.shard()), node.shards(), false))
                : ask(target.shard(), call);
    }

    /**
     * Checks that the caller may obtain a receipt, logs the read, and removes the value unless the caller may see it. A
     * reader of a table may see the values of the system entries about that table, except for erasures, whose values
     * contain their reasons.
     */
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
     * Returns whether the caller may see a table's values in a proof. That is false for an auditor without read
     * permission. Throws if the caller may neither read nor audit, and so must not even learn that an entry exists.
     */
    private static boolean seesValue(Caller caller, TableName table) {
        boolean reads = caller.mayRead(table);
        if (!reads && !caller.mayAudit()) {
            caller.requireRead(table);
        }
        return reads;
    }

    /**
     * Returns the proof of which blocks make up the snapshot from which a table was read.
     *
     * @param at the read point from which the snapshot was opened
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
        long unusedEntries = moment.entries(); // Throws if a shard lacks its block of the cut.
        List<String> late = shards.all().reads().late(table, cut);
        List<MomentProof> all =
                shards.all().each(shard -> moment(shard, cut.height(shard), at, true, rights, cosigned));
        return new MomentProof(
                all.stream().flatMap(each -> each.ledgers().stream()).toList(),
                late,
                all.stream().flatMap(each -> each.headers().stream()).toList());
    }

    /**
     * Returns the proof of a snapshot's position in one ledger. If the caller may see no entry of a boundary block, the
     * proof has that block's header instead of a receipt.
     */
    private MomentProof moment(
            int shard, long height, ReadPoint at, boolean inCut, ReceiptRights rights, boolean cosigned)
            throws IOException {
        // A read at explicit heights has no requested time. Pass 0 anyway, because the prover includes the block's
        // header, and so its timestamp, only if it is given a time.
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

    /** Returns the ledger's newest checkpoint, or signs a new one if that covers fewer than {@code atLeast} blocks. */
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

    /**
     * Returns a consistency proof that the ledger's first {@code from} blocks are a prefix of its first {@code to}
     * blocks.
     *
     * @param to a block count, or -1 for that of the newest checkpoint
     */
    public GrowthProof growth(LedgerTarget target, long from, long to) throws IOException {
        return of(target, prover -> prover.growth(from, to));
    }

    /** Returns the ledger's compromised keys by id, each with the end of its validity. */
    public Map<String, KeyEnd> stolenKeys(LedgerTarget target) throws IOException {
        return database(target).stolenKeys();
    }

    /** Returns the ledger's public signing keys, both active and retired, oldest first. */
    public List<LedgerKey> keys(LedgerTarget target) throws IOException {
        return database(target).keys();
    }

    /**
     * Returns the reason why a client's trusted keys could not verify a write to a ledger. Returns null if they could,
     * or if this member does not store the ledger.
     */
    public @Nullable String refusal(LedgerTarget target, KeyPrecondition client) throws IOException {
        if (!isHere(target) || client.holdsFor(KeyPrecondition.signing(database(target)))) {
            return null;
        }
        // Catch up before rejecting, because this replica may not yet have the entry that adds the client's key.
        awaitCurrent(target);
        List<LedgerKey> signing = KeyPrecondition.signing(database(target));
        return client.holdsFor(signing) ? null : client.refusal(signing);
    }

    <R> R ask(int shard, ShardService.Call<MemberProofCalls, R> call) throws IOException {
        return provers == null
                ? call.on(new LedgerProver(node, null, true))
                : provers.service().call(shard, call);
    }

    /** Returns, for each ledger, a checkpoint that covers every write that the ledger has acknowledged. */
    public List<MemberProofCalls.Signed> checkpoints(boolean cosigned) throws IOException {
        ShardService.Call<Integer, MemberProofCalls.Signed> sign =
                shard -> ask(shard, prover -> prover.checkpoint(cosigned));
        NodeShards shards = node.shards();
        return shards == null ? List.of(sign.on(0)) : shards.all().each(sign);
    }
}
