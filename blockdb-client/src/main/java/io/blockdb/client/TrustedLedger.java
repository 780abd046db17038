package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.client.trust.KnownPrefixes;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What this program trusts about a ledger: the keys whose signatures count, and the newest trusted checkpoint. Every
 * signed checkpoint is checked here, and must continue the history seen before (LEDGER.md, section Receipt, "Two
 * checkpoints of one ledger"). {@link BlockDbClient} uses it for each ledger. The class is public for programs that
 * reach a ledger in another way.
 *
 * <p>Threading: any thread; {@link CheckpointStore#replace} resolves races.
 */
public final class TrustedLedger {
    /** Refusals that say nothing about the ledger. */
    private static final Set<Integer> AT_THE_DOOR = Set.of(401, 403, 408, 429);

    private final CheckpointVerifier keys;
    private final CheckpointStore store;
    private final Source source;
    private final KnownPrefixes prefixes;

    /** Supplies checkpoints and the proofs between them. */
    public interface Source {
        /** The newest checkpoint. It covers at least this number of blocks, if there is one that does. */
        Checkpoint checkpoint(long atLeast);

        /** The proof from one size to another; null if there is none. */
        @Nullable
        GrowthProof growth(long from, long to);
    }

    /**
     * Creates the view of a ledger that is identified by its keys.
     *
     * @param keys the keys whose signatures count
     * @param store keeps the newest checkpoint that was trusted
     */
    public TrustedLedger(CheckpointVerifier keys, CheckpointStore store, Source source) {
        this(keys, store, source, new KnownPrefixes());
    }

    private TrustedLedger(CheckpointVerifier keys, CheckpointStore store, Source source, KnownPrefixes prefixes) {
        this.prefixes = prefixes;
        this.keys = keys;
        this.store = store;
        this.source = source;
    }

    /**
     * The same view, which shares its consistency proofs with other views of the ledger.
     *
     * @hidden
     */
    @Internal
    public TrustedLedger sharing(KnownPrefixes shared) {
        return new TrustedLedger(keys, store, source, shared);
    }

    /** The ledger to which the keys belong. */
    public Origin origin() {
        return keys.origin();
    }

    /** The newest trusted checkpoint; null if there was none yet. */
    public @Nullable Checkpoint remembered() {
        return load(store);
    }

    static @Nullable Checkpoint load(CheckpointStore store) {
        try {
            return store.load();
        } catch (IOException e) {
            throw new UncheckedIOException("the remembered checkpoint cannot be read: " + e.getMessage(), e);
        }
    }

    /**
     * Gets the newest checkpoint of the source, checks that it continues the remembered one, and remembers it in its
     * place.
     *
     * @throws StaleCheckpointException if the source has none as new as the remembered one
     * @throws LedgerConflictException if it does not continue the remembered one
     */
    public Checkpoint newest() {
        return newest(0);
    }

    /**
     * Like {@link #newest()}. It covers at least this number of blocks, unless the source says that there are fewer.
     *
     * @hidden
     */
    @Internal
    public Checkpoint newest(long blocks) {
        Checkpoint remembered = remembered();
        long atLeast = Math.max(blocks, remembered == null ? 0 : remembered.treeSize());
        Checkpoint received;
        try {
            received = source.checkpoint(atLeast);
        } catch (RefusedException e) {
            if (atLeast == 0 || e.status() >= 500 || AT_THE_DOOR.contains(e.status())) {
                throw e;
            }
            // The server says that it has no checkpoint this new. Its newest one is the evidence for that.
            received = source.checkpoint(0);
        }
        trust(received, remembered);
        return received;
    }

    /**
     * Checks a receipt, and that its checkpoint continues the remembered one.
     *
     * @param before the checkpoint that was remembered when the receipt was requested
     * @throws UnprovedException if the receipt is invalid
     * @throws StaleCheckpointException if its checkpoint is older than {@code before}
     * @throws LedgerConflictException if its checkpoint does not continue the remembered one
     */
    public ProvedReceipt check(Receipt receipt, @Nullable Checkpoint before) {
        ProvedEntry entry = verify(receipt);
        trust(entry.checkpoint(), before);
        return new ProvedReceipt(receipt, entry);
    }

    /**
     * Checks a receipt by itself, and remembers nothing.
     *
     * @hidden
     */
    @Internal
    public ProvedEntry verify(Receipt receipt) {
        try {
            Checkpoint checkpoint = Checkpoint.parse(receipt.checkpoint());
            checkSignatures(checkpoint, receipt::toJson);
            return ReceiptVerifier.verifyUnder(receipt, checkpoint);
        } catch (ProofException | MalformedException e) {
            throw new UnprovedException("the receipt is invalid: " + e.getMessage(), receipt.toJson(), e);
        }
    }

    /**
     * Remembers a checkpoint if it continues the remembered one. An older one is accepted only if another call brought
     * the newer one after this one was requested: then the server did not answer with an outdated state. Throws in all
     * other cases.
     *
     * @hidden
     */
    @Internal
    public void trust(Checkpoint received, @Nullable Checkpoint before) {
        checkSignatures(received, received::note);
        Checkpoint remembered = remembered();
        if (remembered != null && !remembered.origin().ledgerId().equals(origin().ledgerId())) {
            throw new UnprovedException(
                    "the remembered checkpoint belongs to ledger " + remembered.origin() + ", but the server's to "
                            + origin() + "; give each database its own checkpoint store",
                    received.note(),
                    null);
        }
        if (remembered != null && remembered.treeSize() == received.treeSize()) {
            checkRoots(remembered, received);
        } else {
            prefixes.inTurn(() -> join(received, before));
        }
    }

    private void join(Checkpoint received, @Nullable Checkpoint before) {
        Checkpoint remembered;
        do {
            remembered = remembered();
            if (remembered != null) {
                if (remembered.treeSize() == received.treeSize()) {
                    checkRoots(remembered, received);
                    return;
                }
                checkGrowth(remembered, received);
                if (before != null && before.treeSize() > received.treeSize()) {
                    throw new StaleCheckpointException(remembered, received);
                }
                if (remembered.treeSize() > received.treeSize()) {
                    return;
                }
            }
        } while (!replaced(remembered, received));
    }

    private boolean replaced(@Nullable Checkpoint remembered, Checkpoint next) {
        try {
            return store.replace(remembered, next);
        } catch (IOException e) {
            throw new UncheckedIOException("a new checkpoint cannot be remembered: " + e.getMessage(), e);
        }
    }

    private void checkSignatures(Checkpoint received, Supplier<String> evidence) {
        try {
            keys.verify(received);
        } catch (ProofException e) {
            // A note with one valid and one invalid signature is rejected, but the valid one may still convict its key.
            Checkpoint remembered = remembered();
            List<VerifierKey> convicted = remembered == null ? List.of() : keys.convicted(remembered, received);
            if (remembered != null && !convicted.isEmpty()) {
                throw conflict(LedgerConflictException.Kind.TWO_ROOTS, remembered, received, null, e);
            }
            throw new UnprovedException("the checkpoint is invalid: " + e.getMessage(), evidence.get(), e);
        }
    }

    private void checkRoots(Checkpoint remembered, Checkpoint received) {
        if (!remembered.root().equals(received.root())) {
            throw conflict(LedgerConflictException.Kind.TWO_ROOTS, remembered, received, null, null);
        }
    }

    private void checkGrowth(Checkpoint remembered, Checkpoint received) {
        boolean grew = remembered.treeSize() < received.treeSize();
        Checkpoint older = grew ? remembered : received;
        Checkpoint newer = grew ? received : remembered;
        if (prefixes.contains(older, newer)) {
            return;
        }
        @Nullable GrowthProof proof;
        try {
            proof = older.treeSize() == 0
                    ? new GrowthProof(new ConsistencyProof(0, newer.treeSize(), List.of()), null)
                    : source.growth(older.treeSize(), newer.treeSize());
        } catch (MalformedAnswerException e) {
            throw conflict(LedgerConflictException.Kind.NO_PROOF, remembered, received, null, e);
        } catch (RefusedException e) {
            if (e.status() >= 500 || AT_THE_DOOR.contains(e.status())) {
                throw e;
            }
            throw conflict(LedgerConflictException.Kind.NO_PROOF, remembered, received, null, e);
        }
        if (proof == null) {
            throw conflict(LedgerConflictException.Kind.NO_PROOF, remembered, received, null, null);
        }
        try {
            proof.verify(older, newer);
        } catch (ProofException e) {
            throw conflict(LedgerConflictException.Kind.PROOF_FAILS, remembered, received, proof, e);
        }
        prefixes.add(older, newer);
    }

    private LedgerConflictException conflict(
            LedgerConflictException.Kind kind,
            Checkpoint remembered,
            Checkpoint received,
            @Nullable GrowthProof proof,
            @Nullable Exception cause) {
        return new LedgerConflictException(
                kind, remembered, received, proof, keys.convicted(remembered, received), cause);
    }
}
