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
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a program knows of all ledgers of a database: their keys, their checkpoints and its own writes. Before its first
 * proof it asks whether there are shards. The proved layout then decides which ledger must prove a key. A checkpoint is
 * remembered only after its proof has answered the question.
 *
 * <p>Threading: any thread.
 */
public final class TrustedDatabase {
    /** A proved read fetches the bundles of at most this many transactions. */
    private static final int SPANNING_MAX = 100;

    private static final TableName ERASURES = TableName.of("_erasures");

    private final Keyring given;
    private final CheckpointStore first;
    private final Function<LedgerId, CheckpointStore> others;
    private final UntrustedEvidenceSource source;

    private volatile @Nullable Ledgers learned;
    private volatile boolean provesWrites;

    /** Whether the members that sign first have been others than the trusted ones. */
    private volatile boolean needsAllSignatures;

    /** For each ledger, the number of blocks after this program's newest write. */
    private final Map<LedgerId, Long> written = new ConcurrentHashMap<>();

    private final Map<LedgerId, KnownPrefixes> prefixes = new ConcurrentHashMap<>();

    private final AgedReads aged = new AgedReads(this);

    private final KnownTails tails = new KnownTails();

    /** The newest transactions, oldest first, until {@link #written} has the blocks of their parts. Guards itself. */
    private final Deque<String> spanning = new ArrayDeque<>();

    /**
     * @param layout null if there is one ledger
     * @param layoutSigners the keys that have signed the layout
     */
    private record Ledgers(Keyring keys, @Nullable ShardLayout layout, List<VerifierKey> layoutSigners) {}

    /**
     * @param given the only keys that count, apart from those of the layout for shards without one
     * @param first keeps the checkpoint of the only ledger, or of shard 0
     * @param others gives the stores of the other shards
     */
    public TrustedDatabase(
            Keyring given,
            CheckpointStore first,
            Function<LedgerId, CheckpointStore> others,
            UntrustedEvidenceSource source) {
        this.given = given;
        this.first = first;
        this.others = others;
        this.source = source;
    }

    /** The proved gets that accept a state of some age. */
    public AgedReads agedReads() {
        return aged;
    }

    KnownTails tails() {
        return tails;
    }

    UntrustedEvidenceSource source() {
        return source;
    }

    /** A write that cannot be proved afterwards must not be sent. */
    void requireProvedWrites() {
        if (!provesWrites && !source.provesWrites()) {
            throw UnprovedException.of("this server is too old for verified writes; nothing was written", "", null);
        }
        provesWrites = true;
    }

    // ---- Which ledgers there are

    /** The ledgers, in the order of the shards. */
    public List<LedgerId> all() {
        ShardLayout layout = ledgers().layout();
        return layout == null ? given.ledgers() : layout.ledgers();
    }

    /** The ledger of a key. System tables are those of shard 0. */
    public LedgerId ledgerOf(TableName table, byte[] key) {
        ShardLayout layout = ledgers().layout();
        return layout == null || table.isSystem() ? all().get(0) : layout.ledger(layout.shardOf(table, key));
    }

    /** The ledgers that together answer a question. */
    List<LedgerId> ledgersOf(StateQuestion question) {
        return question.isAboutOneKey() || question.table().isSystem()
                ? List.of(ledgerOf(question.table(), question.key()))
                : all();
    }

    /** The keys that count, including those from the layout. */
    public Keyring keys() {
        return ledgers().keys();
    }

    List<VerifierKey> layoutSigners() {
        return ledgers().layoutSigners();
    }

    private Ledgers ledgers() {
        Ledgers known = learned;
        if (known == null) {
            known = cosignedIfNeeded(this::learn);
            learned = known;
        }
        return known;
    }

    /**
     * The layout must be in the remembered history of shard 0. Otherwise new ledgers could replace the other shards.
     */
    private Ledgers learn(UntrustedEvidenceSource from) {
        Receipt receipt = from.layout();
        if (receipt == null) {
            if (given.ledgers().size() > 1) {
                throw anotherDatabase("the server has no shards", given);
            }
            return new Ledgers(given, null, List.of());
        }
        ShardLayout layout = layout(receipt);
        if (!layout.ledgers().containsAll(given.ledgers())) {
            throw anotherDatabase("the server's ledgers are " + layout.ledgers(), given);
        }
        CheckpointVerifier keys = verifier(given, layout.ledger(0));
        ProvedEntry entry = new TrustedLedger(keys, first, checkpoints(from, null))
                .check(receipt, null)
                .entry();
        return new Ledgers(given.following(layout), layout, keys.signersOf(entry.checkpoint()));
    }

    /** The layout that a receipt shows. This does not check the receipt. */
    public static ShardLayout layout(Receipt receipt) {
        try {
            return ShardLayout.of(receipt);
        } catch (MalformedException e) {
            throw UnprovedException.of(String.valueOf(e.getMessage()), receipt.toJson(), e);
        }
    }

    /** The failure for a server whose ledgers are not those of some keys. */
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

    /** A server of a release without shards knows no name for its ledger. */
    private @Nullable LedgerId named(LedgerId id) {
        return id.equals(all().get(0)) ? null : id;
    }

    private TrustedLedger ledger(LedgerId id, UntrustedEvidenceSource from) {
        return ledger(id, from, keys());
    }

    /** Witnesses and authorities confirm only from time to time, so their checkpoint may be older than a rotation. */
    private Keyring keysFor(Demands demands) {
        return demands.witnessed() || demands.stamped()
                ? keys().forThePast(new FetchedEnds(source, this::named))
                : keys();
    }

    private TrustedLedger ledger(LedgerId id, UntrustedEvidenceSource from, Keyring keys) {
        LedgerId named = named(id);
        return new TrustedLedger(verifier(keys, id), named == null ? first : others.apply(id), checkpoints(from, named))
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
     * The member that answers signs alone, perhaps with a key that is not trusted. If that is too little, all are
     * asked.
     */
    <T extends @Nullable Object> T cosignedIfNeeded(Function<UntrustedEvidenceSource, T> proof) {
        if (given.threshold() > 1) {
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

    /** How many members shall sign the evidence in the answer to a write. */
    int signatures() {
        return needsAllSignatures ? Checkpoint.SIGNATURES_MAX : Math.min(given.threshold(), Checkpoint.SIGNATURES_MAX);
    }

    void askForAllSignatures() {
        needsAllSignatures = true;
    }

    // ---- Checkpoints, and the floor

    /** The newest checkpoint of a ledger, which continues the remembered one. */
    public Checkpoint newest(LedgerId id) {
        return newest(id, 0);
    }

    /**
     * Like {@link #newest(LedgerId)}. It has at least some blocks, unless the source says that the ledger has fewer.
     */
    Checkpoint newest(LedgerId id, long atLeast) {
        return cosignedIfNeeded(from -> ledger(id, from).newest(atLeast));
    }

    /** The remembered checkpoint of a ledger. */
    public @Nullable Checkpoint remembered(LedgerId id) {
        return ledger(id, source).remembered();
    }

    long rememberedBlocks(LedgerId id) {
        Checkpoint remembered = remembered(id);
        return remembered == null ? 0 : remembered.treeSize();
    }

    /** Joins a checkpoint to the remembered one. An older one of the same history will do. */
    void trust(Checkpoint checkpoint) {
        ledger(checkpoint.origin().ledgerId(), source).trust(checkpoint, null);
    }

    /** The trusted keys that have signed a checkpoint which was checked. */
    List<VerifierKey> signers(Checkpoint checkpoint) {
        return verifier(keys(), checkpoint.origin().ledgerId()).signersOf(checkpoint);
    }

    /** Makes later reads of the present at least as new as a write. */
    public void wrote(Commit commit) {
        wrote(commit.ledgerId(), commit.height(), commit.transaction());
    }

    /** @param transaction its id if the write spans shards */
    public void wrote(LedgerId ledger, long height, @Nullable String transaction) {
        wrote(ledger, height);
        if (transaction != null) {
            synchronized (spanning) {
                if (spanning.size() == SPANNING_MAX) {
                    spanning.removeFirst();
                }
                spanning.addLast(transaction);
            }
        }
    }

    private void wrote(LedgerId ledger, long height) {
        written.merge(ledger, height + 1, Math::max);
    }

    /** The number of blocks that a ledger is known to have. Evidence for the present must reach it. */
    long floor(LedgerId id) {
        return Math.max(rememberedBlocks(id), written.getOrDefault(id, 0L));
    }

    /** Checks that a ledger continues the remembered checkpoint, and has this program's writes. */
    Checkpoint present(LedgerId id) {
        long floor = floor(id);
        Checkpoint newest = newest(id, floor);
        if (newest.treeSize() < floor) {
            throw tooOld(id, newest.treeSize(), floor, newest.note());
        }
        return newest;
    }

    /** Raises the remembered checkpoint to the floor, so that a receipt which is older than an own write is stale. */
    void reachFloor(LedgerId id) {
        long own = written.getOrDefault(id, 0L);
        if (own > rememberedBlocks(id)) {
            // One checkpoint serves all calls that wait here.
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

    /** A commit names only the block of its home shard. Its bundle names the others. */
    void learnBlocksOfParts() {
        List<String> transactions;
        synchronized (spanning) {
            transactions = all().size() > 1 ? List.copyOf(spanning) : List.of();
        }
        for (String id : transactions) {
            for (ProvedTransaction.Part part :
                    bundle(id, Demands.NONE).transaction().parts()) {
                wrote(part.ledger(), part.outcome().height());
            }
            synchronized (spanning) {
                spanning.remove(id);
            }
        }
    }

    // ---- Receipts

    /**
     * The checked receipt of an entry of a key. Null if the source says that there is none, and its ledger has reached
     * the floor.
     *
     * @param sequence null for the newest entry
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

    /** The checked receipt of an entry of a key; null if the source shows none. */
    @Nullable
    ProvedReceipt receiptIfShown(TableName table, byte[] key, @Nullable Long sequence) {
        return receipt(ledgerOf(table, key), null, table, key, sequence);
    }

    /** Like {@link #receipt(TableName, byte[], Long)}, for the entry with a sequence. */
    public @Nullable ProvedReceipt receipt(LedgerId id, long sequence) {
        ProvedReceipt proved =
                receipt(id, from -> from.receipt(named(id), sequence), receipt -> receipt.sequence() == sequence);
        if (proved == null) {
            present(id);
        }
        return proved;
    }

    /**
     * The sequence of the erasure that explains why the receipt of a put has no value. Fails if the source shows none.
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

    /** The entry that has erased a value; null if the source shows none. */
    @Nullable
    ProvedEntry erasureOf(LedgerId id, long sequence) {
        byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(sequence).array();
        try {
            ProvedReceipt erasure = receipt(id, named(id), ERASURES, key, null);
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
     * Checks a receipt that came with a listing, exactly as one that was fetched by itself.
     *
     * @param before the checkpoint of the key's ledger that was remembered when the listing was requested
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
            // Requesting a checkpoint this new makes a lagging replica catch up, or answer that it cannot.
            newest(id);
            return cosignedIfNeeded(proof);
        }
    }

    private static UnprovedException anotherEntry(Receipt receipt) {
        return UnprovedException.of(
                "the receipt is for a different entry than the one requested", receipt.toJson(), null);
    }

    /** The same entry under a checkpoint that meets the demands. That may be older than the remembered one. */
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

    /** The checked bundle of a transaction. */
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
        // A commit is final, so an older checkpoint of the same history will do.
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
