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
 * A client's trusted state for one ledger: the accepted public keys, and the newest checked checkpoint, called the
 * <i>remembered</i> one. Every signed checkpoint is checked here, and must be consistent with the history seen before
 * (LEDGER.md, section Receipt, "Two checkpoints of one ledger"). {@link BlockDbClient} uses one instance for each
 * ledger. The class is public for programs that access a ledger in another way.
 *
 * <p>Thread-safe. Concurrent updates are resolved by the compare-and-swap of {@link CheckpointStore#replace}.
 */
public final class TrustedLedger {
    /**
     * The HTTP statuses for failed authentication or authorisation, timeouts and rate limits, which say nothing about
     * the ledger.
     */
    private static final Set<Integer> ADMISSION_STATUSES = Set.of(401, 403, 408, 429);

    private final CheckpointVerifier keys;
    private final CheckpointStore store;
    private final Source source;
    private final KnownPrefixes prefixes;

    /**
     * Fetches a ledger's checkpoints, and the consistency proofs between them. The results need not be trustworthy,
     * because they are checked.
     */
    public interface Source {
        /**
         * Returns the newest checkpoint. If the ledger has at least {@code atLeast} blocks, the checkpoint should cover
         * them.
         */
        Checkpoint checkpoint(long atLeast);

        /**
         * Returns the consistency proof from the ledger's first {@code from} blocks to its first {@code to} blocks, or
         * null if there is none.
         */
        @Nullable
        GrowthProof growth(long from, long to);
    }

    /**
     * Creates the trusted state of the ledger to which the keys belong.
     *
     * @param keys the public keys whose signatures are accepted
     * @param store stores the remembered checkpoint
     * @param source fetches checkpoints and consistency proofs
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
     * Returns a copy that uses the given cache of consistency proofs, so that it shares them with other instances for
     * the same ledger.
     *
     * @hidden
     */
    @Internal
    public TrustedLedger sharing(KnownPrefixes shared) {
        return new TrustedLedger(keys, store, source, shared);
    }

    /** Returns the origin, or identity, of the ledger to which the keys belong. */
    public Origin origin() {
        return keys.origin();
    }

    /**
     * Returns the remembered checkpoint, or null if none has been stored yet.
     *
     * @throws UncheckedIOException if the store cannot be read
     */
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
     * Fetches the source's newest checkpoint, checks that it extends the remembered one, remembers it instead, and
     * returns it.
     *
     * @throws UnprovedException if the checkpoint's signatures are invalid or too few
     * @throws StaleCheckpointException if the source has no checkpoint as new as the remembered one
     * @throws LedgerConflictException if the checkpoint does not extend the remembered one
     */
    public Checkpoint newest() {
        return newest(0);
    }

    /**
     * Fetches, checks and remembers the newest checkpoint like {@link #newest()}. The result covers at least the given
     * number of blocks, unless the source reports that the ledger has fewer.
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
            if (atLeast == 0 || e.status() >= 500 || ADMISSION_STATUSES.contains(e.status())) {
                throw e;
            }
            // The server reports that it has no checkpoint this new. Fetch its newest one as signed evidence of that.
            received = source.checkpoint(0);
        }
        trust(received, remembered);
        return received;
    }

    /**
     * Checks a receipt, and that its checkpoint is consistent with the remembered one. If the receipt's checkpoint is
     * newer, remembers it instead.
     *
     * @param before the result of {@link #remembered} just before the receipt was requested
     * @throws UnprovedException if the receipt is invalid
     * @throws StaleCheckpointException if the receipt's checkpoint is older than {@code before}
     * @throws LedgerConflictException if the receipt's checkpoint is inconsistent with the remembered one
     */
    public ProvedReceipt check(Receipt receipt, @Nullable Checkpoint before) {
        ProvedEntry entry = verify(receipt);
        trust(entry.checkpoint(), before);
        return new ProvedReceipt(receipt, entry);
    }

    /**
     * Checks a receipt's signatures and Merkle paths, and returns its entry. Does not require consistency with the
     * remembered checkpoint, and stores nothing.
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
     * Checks a checkpoint's signatures and its consistency with the remembered checkpoint, and remembers it if it is
     * newer. Throws if a check fails.
     *
     * <p>A checkpoint older than the remembered one is accepted only if it is at least as new as {@code before}. In
     * that case a concurrent call has advanced the remembered checkpoint, and the response was not stale.
     *
     * @param before the checkpoint that was remembered when {@code received} was requested; null if there was none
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
            prefixes.inTurn(() -> checkAndRemember(received, before));
        }
    }

    private void checkAndRemember(Checkpoint received, @Nullable Checkpoint before) {
        Checkpoint remembered;
        do {
            remembered = remembered();
            if (remembered != null) {
                if (remembered.treeSize() == received.treeSize()) {
                    checkRoots(remembered, received);
                    return;
                }
                checkConsistency(remembered, received);
                if (before != null && before.treeSize() > received.treeSize()) {
                    throw new StaleCheckpointException(remembered, received);
                }
                if (remembered.treeSize() > received.treeSize()) {
                    return;
                }
            }
        } while (!tryReplace(remembered, received));
    }

    private boolean tryReplace(@Nullable Checkpoint remembered, Checkpoint next) {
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
            // One invalid signature makes a checkpoint invalid. But another, valid signature on it may still prove that
            // a key signed two histories.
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

    private void checkConsistency(Checkpoint remembered, Checkpoint received) {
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
            if (e.status() >= 500 || ADMISSION_STATUSES.contains(e.status())) {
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
