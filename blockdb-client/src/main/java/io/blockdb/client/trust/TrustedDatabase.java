package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.CheckpointStore;
import io.blockdb.client.Commit;
import io.blockdb.client.ProvedBundle;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.RefusedException;
import io.blockdb.client.StaleCheckpointException;
import io.blockdb.client.TrustedLedger;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Demands;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.Wanted;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's trusted state for all ledgers of one database: the keys, each ledger's newest trusted checkpoint, and the
 * positions of the client's own writes. It fetches and checks receipts, bundles and checkpoints against that state.
 *
 * <p>On first use it fetches and verifies the shard layout, which then determines the ledger that must prove each key.
 * The checkpoint of a receipt or bundle is stored only after that proof has been checked against the request.
 *
 * <p>Threading: thread-safe.
 */
public final class TrustedDatabase {
    /**
     * The default capacity of {@link #crossShardWrites}, about 12 MB. Writers keep the backlog far shorter, unless the
     * server keeps withholding bundles.
     */
    private static final int CROSS_SHARD_WRITES_MAX = 100_000;

    private static final TableName ERASURES = TableName.of("_erasures");

    private final Keyring trustedKeys;
    private final CheckpointStore firstStore;
    private final Function<LedgerId, CheckpointStore> shardStores;
    private final UntrustedEvidenceSource source;

    private volatile @Nullable Ledgers verifiedLedgers;
    private volatile boolean provesWrites;

    /**
     * Whether writes request every member's signature, because an earlier response was signed by members other than the
     * trusted ones.
     */
    private volatile boolean needsAllSignatures;

    /** For each ledger, the block count that includes this client's newest write there. Kept only in memory. */
    private final Map<LedgerId, Long> written = new ConcurrentHashMap<>();

    private final Map<LedgerId, KnownPrefixes> prefixes = new ConcurrentHashMap<>();

    private final AgedReads aged = new AgedReads(this);

    private final KnownTails tails = new KnownTails();

    /** This client's transactions whose heights in the participant shards are not in {@link #written} yet. */
    private final CrossShardWrites crossShardWrites;

    /**
     * The verified ledgers of the database.
     *
     * @param keys the configured keys, plus any that were adopted from the layout
     * @param layout the shard layout; null if there is one ledger
     * @param layoutSigners the keys that signed the layout's receipt
     */
    private record Ledgers(Keyring keys, @Nullable ShardLayout layout, List<VerifierKey> layoutSigners) {}

    /**
     * Creates the trusted state without contacting the server.
     *
     * @param trustedKeys the trusted keys. For a shard without one, the key in the verified layout may be adopted, as
     *     {@link Keyring#following} describes
     * @param firstStore stores the trusted checkpoint of the only ledger, or of shard 0
     * @param shardStores returns the checkpoint store of each other shard
     */
    public TrustedDatabase(
            Keyring trustedKeys,
            CheckpointStore firstStore,
            Function<LedgerId, CheckpointStore> shardStores,
            UntrustedEvidenceSource source) {
        this(trustedKeys, firstStore, shardStores, source, new CrossShardWrites(CROSS_SHARD_WRITES_MAX));
    }

    /**
     * Creates the trusted state of one command in a longer session. Locating a transaction advances the checkpoint
     * stores past its writes, so later commands with the same stores need not locate it again.
     *
     * @param crossShardWrites the session's unlocated transactions
     */
    public TrustedDatabase(
            Keyring trustedKeys,
            CheckpointStore firstStore,
            Function<LedgerId, CheckpointStore> shardStores,
            UntrustedEvidenceSource source,
            CrossShardWrites crossShardWrites) {
        this.crossShardWrites = crossShardWrites;
        this.trustedKeys = trustedKeys;
        this.firstStore = firstStore;
        this.shardStores = shardStores;
        this.source = source;
    }

    /** Returns the entry point for proved gets with bounded staleness. */
    public AgedReads agedReads() {
        return aged;
    }

    KnownTails tails() {
        return tails;
    }

    UntrustedEvidenceSource source() {
        return source;
    }

    /**
     * Throws unless the server can prove writes. Call it before sending a verified write, which must not commit if it
     * cannot be proved afterwards.
     */
    void requireProvedWrites() {
        if (!provesWrites && !source.provesWrites()) {
            throw UnprovedException.of("this server is too old for verified writes; nothing was written", "", null);
        }
        provesWrites = true;
    }

    // ---- Ledgers and shard layout

    /** Returns the ids of all ledgers, in shard order. */
    public List<LedgerId> all() {
        ShardLayout layout = ledgers().layout();
        return layout == null ? trustedKeys.ledgers() : layout.ledgers();
    }

    /**
     * Returns the ledger that must prove a key, according to the verified layout. System tables are read from shard 0.
     */
    public LedgerId ledgerOf(TableName table, byte[] key) {
        ShardLayout layout = ledgers().layout();
        return layout == null || table.isSystem() ? all().get(0) : layout.ledger(layout.shardOf(table, key));
    }

    /** Returns the ledgers that a query must read: one for a single key or a system table, and otherwise all. */
    List<LedgerId> ledgersOf(StateQuestion question) {
        return question.isAboutOneKey() || question.table().isSystem()
                ? List.of(ledgerOf(question.table(), question.key()))
                : all();
    }

    /** Returns the trusted keys, including any that were adopted from the shard layout. */
    public Keyring keys() {
        return ledgers().keys();
    }

    List<VerifierKey> layoutSigners() {
        return ledgers().layoutSigners();
    }

    private Ledgers ledgers() {
        Ledgers known = verifiedLedgers;
        if (known == null) {
            known = cosignedIfNeeded(this::fetchLedgers);
            verifiedLedgers = known;
        }
        return known;
    }

    /**
     * Fetches and verifies the shard layout. Its receipt must be consistent with the trusted checkpoint of shard 0;
     * otherwise a server could replace the other shards with new ledgers.
     */
    private Ledgers fetchLedgers(UntrustedEvidenceSource from) {
        Receipt receipt = from.layout();
        if (receipt == null) {
            if (trustedKeys.ledgers().size() > 1) {
                throw anotherDatabase("the server has no shards", trustedKeys);
            }
            return new Ledgers(trustedKeys, null, List.of());
        }
        ShardLayout layout = layout(receipt);
        if (!layout.ledgers().containsAll(trustedKeys.ledgers())) {
            throw anotherDatabase("the server's ledgers are " + layout.ledgers(), trustedKeys);
        }
        CheckpointVerifier keys = verifier(trustedKeys, layout.ledger(0));
        ProvedEntry entry = new TrustedLedger(keys, firstStore, checkpoints(from, null))
                .check(receipt, null)
                .entry();
        return new Ledgers(trustedKeys.following(layout), layout, keys.signersOf(entry.checkpoint()));
    }

    /** Parses the shard layout from its receipt, without verifying the receipt. */
    public static ShardLayout layout(Receipt receipt) {
        try {
            return ShardLayout.of(receipt);
        } catch (MalformedException e) {
            throw UnprovedException.of(String.valueOf(e.getMessage()), receipt.toJson(), e);
        }
    }

    /** Creates the exception for a server whose ledgers are not the ones that the trusted keys name. */
    public static UnprovedException anotherDatabase(String found, Keyring keys) {
        return UnprovedException.of(
                found + ", the verifier keys are for " + keys.ledgers() + ": it is another database", "", null);
    }

    private static CheckpointVerifier verifier(Keyring keys, LedgerId ledger) {
        try {
            return keys.of(ledger);
        } catch (ProofException e) {
            throw UnprovedException.of("a proof cannot be checked: " + e.reason(), "", e);
        }
    }

    /**
     * Returns the ledger argument for a request: null for the only ledger or shard 0, because servers of releases
     * without shards accept no ledger id.
     */
    private @Nullable LedgerId ledgerParameter(LedgerId id) {
        return id.equals(all().get(0)) ? null : id;
    }

    private TrustedLedger ledger(LedgerId id, UntrustedEvidenceSource from) {
        return ledger(id, from, keys());
    }

    /**
     * Returns the keys for checking a proof that must meet the given demands. Cosignatures and time stamps are obtained
     * only periodically, so a checkpoint that has them may predate a key rotation. If either is demanded, retired keys
     * therefore count too, given a consistency proof.
     */
    private Keyring keysFor(Demands demands) {
        return demands.witnessed() || demands.stamped()
                ? keys().forThePast(new FetchedEnds(source, this::ledgerParameter))
                : keys();
    }

    private TrustedLedger ledger(LedgerId id, UntrustedEvidenceSource from, Keyring keys) {
        LedgerId named = ledgerParameter(id);
        return new TrustedLedger(
                        verifier(keys, id),
                        named == null ? firstStore : shardStores.apply(id),
                        checkpoints(from, named))
                .sharing(prefixesOf(id));
    }

    KnownPrefixes prefixesOf(LedgerId id) {
        return prefixes.computeIfAbsent(id, unused -> new KnownPrefixes());
    }

    private static TrustedLedger.Source checkpoints(UntrustedEvidenceSource from, @Nullable LedgerId ledger) {
        return new TrustedLedger.Source() {
            @Override
            public Checkpoint checkpoint(long atLeast) {
                return from.checkpoint(ledger, atLeast);
            }

            @Override
            public @Nullable GrowthProof growth(long older, long newer) {
                return from.growth(ledger, older, newer);
            }
        };
    }

    /**
     * Runs a function that fetches and checks a proof, with enough signatures. With a threshold of one, it first tries
     * the responding member's signature alone, and retries with all members' signatures if the checkpoint is rejected.
     * With a higher threshold it requests all signatures at once.
     */
    <T extends @Nullable Object> T cosignedIfNeeded(Function<UntrustedEvidenceSource, T> proof) {
        if (trustedKeys.threshold() > 1) {
            return proof.apply(source.cosigned());
        }
        try {
            return proof.apply(source);
        } catch (UnprovedException e) {
            if (!lacksSignatures(e)) {
                throw e;
            }
            return proof.apply(source.cosigned());
        }
    }

    static boolean lacksSignatures(UnprovedException failure) {
        return failure.getCause() instanceof ProofException cause && cause.step() == ProofException.Step.CHECKPOINT;
    }

    /**
     * Returns how many members should sign the proof in the response to a write. {@link Checkpoint#SIGNATURES_MAX}
     * means all.
     */
    int signatures() {
        return needsAllSignatures
                ? Checkpoint.SIGNATURES_MAX
                : Math.min(trustedKeys.threshold(), Checkpoint.SIGNATURES_MAX);
    }

    void askForAllSignatures() {
        needsAllSignatures = true;
    }

    // ---- Checkpoints and freshness

    /**
     * Fetches a ledger's newest checkpoint, checks that it extends the trusted one, and stores it as the trusted
     * checkpoint.
     */
    public Checkpoint newest(LedgerId id) {
        return newest(id, 0);
    }

    /**
     * Fetches, checks and stores a ledger's newest checkpoint, and requests one with at least {@code atLeast} blocks.
     * The result is smaller only if the server reports that the ledger has fewer blocks.
     */
    Checkpoint newest(LedgerId id, long atLeast) {
        return cosignedIfNeeded(from -> ledger(id, from).newest(atLeast));
    }

    /** Returns the stored trusted checkpoint of a ledger, or null if there is none yet. */
    public @Nullable Checkpoint remembered(LedgerId id) {
        return ledger(id, source).remembered();
    }

    long rememberedBlocks(LedgerId id) {
        Checkpoint remembered = remembered(id);
        return remembered == null ? 0 : remembered.treeSize();
    }

    /**
     * Checks a checkpoint's signatures and its consistency with the trusted checkpoint, and stores it if it is newer.
     * An older checkpoint of the same history is accepted.
     */
    void trust(Checkpoint checkpoint) {
        ledger(checkpoint.origin().ledgerId(), source).trust(checkpoint, null);
    }

    /** Returns the trusted keys that signed an already verified checkpoint. */
    List<VerifierKey> signers(Checkpoint checkpoint) {
        return verifier(keys(), checkpoint.origin().ledgerId()).signersOf(checkpoint);
    }

    /** Records a commit of this client, so that later reads of the current state must include it (read-your-writes). */
    public void wrote(Commit commit) {
        wrote(commit.ledgerId(), commit.height());
        String transaction = commit.transaction();
        Ledgers known = verifiedLedgers;
        if (transaction != null && (known == null || known.layout() != null)) {
            crossShardWrites.add(transaction);
        }
    }

    /**
     * Records that this client wrote the block at {@code height}, so that later reads of the current state must include
     * it.
     */
    public void wrote(LedgerId ledger, long height) {
        written.merge(ledger, height + 1, Math::max);
    }

    /**
     * Returns a ledger's freshness floor: the block count of the trusted checkpoint or of this client's newest write,
     * whichever is greater. A proof of the current state must cover at least that many blocks.
     */
    long floor(LedgerId id) {
        return Math.max(rememberedBlocks(id), written.getOrDefault(id, 0L));
    }

    /**
     * Fetches and returns a ledger's newest checkpoint. Throws unless it extends the trusted checkpoint and includes
     * this client's writes, which exposes a fork or a rollback.
     */
    Checkpoint present(LedgerId id) {
        long floor = floor(id);
        Checkpoint newest = newest(id, floor);
        if (newest.treeSize() < floor) {
            throw tooOld(id, newest.treeSize(), floor, newest.note());
        }
        return newest;
    }

    /**
     * Advances the trusted checkpoint until it includes this client's own writes, so that a receipt from before those
     * writes is rejected as stale.
     */
    void reachFloor(LedgerId id) {
        long own = written.getOrDefault(id, 0L);
        if (own > rememberedBlocks(id)) {
            // Check again, because a concurrent call may have fetched a sufficient checkpoint while this one waited.
            prefixesOf(id).inTurn(() -> {
                if (own > rememberedBlocks(id)) {
                    present(id);
                }
            });
        }
    }

    static UnprovedException tooOld(LedgerId id, long shown, long known, String evidence) {
        return UnprovedException.of(
                "the answer is too old: it shows " + shown + " blocks of ledger " + id + ", and " + known
                        + " are known. Another server may be more current, or an older backup was restored",
                evidence,
                null);
    }

    /**
     * Records the heights at which this client's recent cross-shard transactions wrote in their participant shards, so
     * that reads must include those writes. A commit response has only the height in the coordinating shard, so this
     * method fetches each transaction's bundle.
     */
    void learnBlocksOfParts() {
        if (all().size() > 1) {
            crossShardWrites.all().forEach(this::locate);
        }
    }

    /**
     * Returns a blocking request that locates the oldest transaction, or null unless many are waiting for a proved
     * read. A client that only writes runs these requests to keep its backlog short.
     */
    public @Nullable Runnable takeOverdueRequest() {
        String overdue = crossShardWrites.takeOverdue();
        return overdue == null ? null : () -> tryToLocate(overdue);
    }

    private void tryToLocate(String transaction) {
        try {
            if (crossShardWrites.contains(transaction)) {
                locate(transaction);
            }
        } catch (RuntimeException e) {
            // The transaction stays in the backlog, so the next proved read tries again, and reports the failure.
        }
    }

    private void locate(String transaction) {
        if (all().size() > 1) {
            for (ProvedTransaction.Part part :
                    bundle(transaction, Demands.NONE).transaction().parts()) {
                wrote(part.ledger(), part.outcome().height());
            }
        }
        crossShardWrites.located(transaction);
    }

    // ---- Receipts

    /**
     * Fetches and checks the receipt of an entry of a key. Returns null if the server reports that there is none, after
     * checking that the ledger is not stale or forked. The absence itself is not proved.
     *
     * @param sequence the entry's sequence, or null for the key's newest entry
     */
    public @Nullable ProvedReceipt receipt(TableName table, byte[] key, @Nullable Long sequence) {
        LedgerId id = ledgerOf(table, key);
        if (sequence == null) {
            reachFloor(id);
        }
        ProvedReceipt proved = receiptIfShown(table, key, sequence);
        if (proved == null) {
            present(id);
        }
        return proved;
    }

    /**
     * Fetches and checks the receipt of a key's entry, or of its newest entry if {@code sequence} is null. Returns
     * null, without any further check, if the server returns none.
     */
    @Nullable
    ProvedReceipt receiptIfShown(TableName table, byte[] key, @Nullable Long sequence) {
        return receipt(ledgerOf(table, key), null, table, key, sequence);
    }

    /**
     * Fetches and checks the receipt of the entry at a sequence. Returns null if the server reports that there is none,
     * after checking that the ledger is not stale or forked.
     */
    public @Nullable ProvedReceipt receipt(LedgerId id, long sequence) {
        ProvedReceipt proved = receipt(
                id, from -> from.receipt(ledgerParameter(id), sequence), receipt -> receipt.sequence() == sequence);
        if (proved == null) {
            present(id);
        }
        return proved;
    }

    /**
     * Returns the sequence of the verified erasure that explains why a put's receipt has no value. Throws if the server
     * proves no erasure, because the value is then withheld.
     */
    public long requireErasure(ProvedReceipt put) {
        ProvedEntry entry = put.entry();
        ProvedEntry erasure = CheckedRead.isSalted(put.receipt().entry())
                ? erasureOf(entry.checkpoint().origin().ledgerId(), entry.sequence())
                : null;
        if (erasure == null) {
            throw UnprovedException.withoutValue(
                    ProvedRevision.State.WITHHELD, put.receipt().toJson());
        }
        return erasure.sequence();
    }

    /**
     * Fetches and checks the entry in {@code _erasures} that erased the value at a sequence. Returns null if the server
     * returns none, or denies permission to read it.
     */
    @Nullable
    ProvedEntry erasureOf(LedgerId id, long sequence) {
        byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(sequence).array();
        try {
            ProvedReceipt erasure = receipt(id, ledgerParameter(id), ERASURES, key, null);
            return erasure == null || erasure.entry().deletion() ? null : erasure.entry();
        } catch (RefusedException e) {
            if (!e.error().equals("Forbidden")) {
                throw e;
            }
            return null;
        }
    }

    private @Nullable ProvedReceipt receipt(
            LedgerId id, @Nullable LedgerId asked, TableName table, byte[] key, @Nullable Long sequence) {
        return receipt(id, from -> from.receipt(asked, table, key, sequence), isOf(table, key, sequence));
    }

    private static Predicate<Receipt> isOf(TableName table, byte[] key, @Nullable Long sequence) {
        return receipt -> receipt.table().equals(table.toString())
                && Arrays.equals(receipt.key(), key)
                && (sequence == null || receipt.sequence() == sequence);
    }

    /**
     * Checks a receipt that came with a listing, by the same rules as one that was fetched separately.
     *
     * @param before the trusted checkpoint of the key's ledger at the time when the listing was requested; null if
     *     there was none
     */
    ProvedReceipt checkListed(
            TableName table, byte[] key, long sequence, Receipt receipt, @Nullable Checkpoint before) {
        LedgerId id = ledgerOf(table, key);
        return check(id, ledger(id, source), receipt, isOf(table, key, sequence), before);
    }

    private ProvedReceipt check(
            LedgerId id,
            TrustedLedger ledger,
            Receipt receipt,
            Predicate<Receipt> wanted,
            @Nullable Checkpoint before) {
        if (!wanted.test(receipt)) {
            throw anotherEntry(receipt);
        }
        ProvedEntry entry = ledger.verify(receipt);
        checkShard(id, entry.table(), entry.key(), receipt::toJson);
        ledger.trust(entry.checkpoint(), before);
        return new ProvedReceipt(receipt, entry);
    }

    private @Nullable ProvedReceipt receipt(
            LedgerId id, Function<UntrustedEvidenceSource, @Nullable Receipt> fetch, Predicate<Receipt> wanted) {
        Function<UntrustedEvidenceSource, @Nullable ProvedReceipt> proof = from -> {
            TrustedLedger ledger = ledger(id, from);
            Checkpoint before = ledger.remembered();
            Receipt receipt = fetch.apply(from);
            return receipt == null ? null : check(id, ledger, receipt, wanted, before);
        };
        try {
            return cosignedIfNeeded(proof);
        } catch (StaleCheckpointException stale) {
            // Request a checkpoint at least as new as the trusted one. That makes a lagging replica catch up, or report
            // that it cannot.
            newest(id);
            return cosignedIfNeeded(proof);
        }
    }

    private static UnprovedException anotherEntry(Receipt receipt) {
        return UnprovedException.of(
                "the receipt is for a different entry than the one requested", receipt.toJson(), null);
    }

    /**
     * Fetches and checks another receipt of the same entry, under a checkpoint with the required cosignatures or time
     * stamp. That checkpoint may be older than the trusted one.
     */
    public ProvedReceipt endorsed(ProvedReceipt plain, Demands demands, HttpProofs.Sender server) {
        ProvedEntry asked = plain.entry();
        LedgerId id = asked.checkpoint().origin().ledgerId();
        Receipt receipt = server.call(
                new ProofCalls(id, false, wanted(demands)).receipt(asked.table(), asked.key(), asked.sequence()));
        if (receipt.sequence() != asked.sequence()) {
            throw anotherEntry(receipt);
        }
        TrustedLedger ledger = ledger(id, source, keysFor(demands));
        ProvedEntry entry = ledger.verify(receipt);
        require(demands, entry.checkpoint(), receipt::toJson);
        ledger.trust(entry.checkpoint(), null);
        return new ProvedReceipt(receipt, entry);
    }

    private static Wanted wanted(Demands demands) {
        return new Wanted(demands.witnessed(), demands.stamped());
    }

    private static void require(Demands demands, Checkpoint checkpoint, Supplier<String> evidence) {
        try {
            demands.verify(checkpoint);
        } catch (ProofException e) {
            throw UnprovedException.of("the proof does not meet the demands: " + e.getMessage(), evidence.get(), e);
        }
    }

    void checkShard(LedgerId found, TableName table, byte[] key, Supplier<String> evidence) {
        LedgerId expected = ledgerOf(table, key);
        if (!table.isSystem() && !expected.equals(found)) {
            throw UnprovedException.of(
                    "a key of table '" + table + "' belongs to ledger " + expected + ", but its proof is from ledger "
                            + found,
                    evidence.get(),
                    null);
        }
    }

    // ---- Bundles

    /**
     * Fetches and checks the bundle of a transaction, including that each entry is in its key's shard and that each
     * checkpoint meets the demands.
     */
    public ProvedBundle bundle(String transaction, Demands demands) {
        Keyring keys = keysFor(demands);
        ProvedBundle proved = cosignedIfNeeded(from -> verified(from.bundle(transaction, wanted(demands)), keys));
        Bundle bundle = proved.bundle();
        if (!proved.transaction().id().equals(transaction)) {
            throw UnprovedException.of(
                    "the bundle is for a different transaction than the one requested", bundle.toJson(), null);
        }
        for (ProvedTransaction.Part part : proved.transaction().parts()) {
            part.entries().forEach(entry -> checkShard(part.ledger(), entry.table(), entry.key(), bundle::toJson));
            require(demands, part.outcome().checkpoint(), bundle::toJson);
        }
        // A commit is final, so an older checkpoint of the same history is acceptable.
        proved.transaction()
                .parts()
                .forEach(part ->
                        ledger(part.ledger(), source, keys).trust(part.outcome().checkpoint(), null));
        return proved;
    }

    private static ProvedBundle verified(Bundle bundle, Keyring keys) {
        try {
            return new ProvedBundle(bundle, BundleVerifier.verify(bundle, keys));
        } catch (ProofException e) {
            throw UnprovedException.of("the bundle is invalid: " + e.getMessage(), bundle.toJson(), e);
        }
    }
}
