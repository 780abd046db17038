package io.blockdb.proof;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The trusted signers of one or more ledgers, with a {@link CheckpointVerifier} for each ledger. A key counts only for
 * the ledger that its name identifies.
 *
 * <p>Immutable and thread-safe.
 */
public final class Keyring {
    private final Map<LedgerId, CheckpointVerifier> verifiers = new LinkedHashMap<>();
    private final List<Signer> signers;
    private final int threshold;
    private final Map<VerifierKey, KeyEnd> ends;

    /**
     * Creates a keyring with a verifier for each ledger that the keys name.
     *
     * @param signers the trusted signers, each of which may have keys of several ledgers
     * @param threshold how many distinct signers must have signed a checkpoint; the same for every ledger
     * @throws IllegalArgumentException if {@link CheckpointVerifier} does not accept the signers of a ledger
     */
    public Keyring(List<Signer> signers, int threshold) {
        this(signers, threshold, Map.of());
    }

    /**
     * Creates the keyring for a key list, in which the keys in {@code ends} are retired.
     *
     * @hidden
     */
    @Internal
    public static Keyring ofList(List<Signer> signers, int threshold, Map<VerifierKey, KeyEnd> ends) {
        return new Keyring(signers, threshold, Map.copyOf(ends));
    }

    private Keyring(List<Signer> signers, int threshold, Map<VerifierKey, KeyEnd> ends) {
        if (signers.isEmpty()
                || signers.stream().anyMatch(signer -> signer.keys().isEmpty())) {
            throw new IllegalArgumentException("there is no signer, or a signer has no verifier key");
        }
        this.signers = List.copyOf(signers);
        this.threshold = threshold;
        this.ends = ends;
        for (Signer signer : signers) {
            for (VerifierKey key : signer.keys()) {
                verifiers.computeIfAbsent(
                        key.origin().ledgerId(), ledger -> new CheckpointVerifier(signersOf(ledger), threshold, ends));
            }
        }
    }

    private Keyring(Keyring base, RetiredKeyPolicy policy) {
        this.signers = base.signers;
        this.threshold = base.threshold;
        this.ends = base.ends;
        base.verifiers.forEach((ledger, verifier) -> verifiers.put(ledger, verifier.forThePast(policy)));
    }

    /**
     * Returns a keyring for evidence about the past, in which retired keys count as in
     * {@link CheckpointVerifier#forThePast}.
     */
    public Keyring forThePast(RetiredKeyPolicy policy) {
        return new Keyring(this, policy);
    }

    /**
     * Returns the current keys of all ledgers: every key that a key list has not retired.
     *
     * @hidden
     */
    @Internal
    public List<VerifierKey> currentKeys() {
        return signers.stream()
                .flatMap(signer -> signer.keys().stream())
                .filter(key -> !ends.containsKey(key))
                .toList();
    }

    private List<Signer> signersOf(LedgerId ledger) {
        return signers.stream()
                .map(signer -> signer.keys().stream()
                        .filter(key -> key.origin().ledgerId().equals(ledger))
                        .toList())
                .filter(keys -> !keys.isEmpty())
                .map(Signer::new)
                .toList();
    }

    /**
     * Returns how many distinct signers must have signed a checkpoint.
     *
     * @hidden
     */
    @Internal
    public int threshold() {
        return threshold;
    }

    /** Returns the ledgers that have a key in this keyring, in the order in which their keys were first given. */
    public List<LedgerId> ledgers() {
        return List.copyOf(verifiers.keySet());
    }

    /**
     * Returns a keyring that also trusts each shard's first key (the key in its block 0), for the shards of which this
     * keyring has no key. Returns this keyring unchanged in two cases: if the threshold is above 1, which a single key
     * cannot reach, or if a key list has retired any key, because a shard's first key may then be retired too.
     *
     * @param proved a shard layout whose receipt the caller has verified
     */
    public Keyring following(ShardLayout proved) {
        if (threshold > 1 || !ends.isEmpty()) {
            return this;
        }
        List<Signer> all = new ArrayList<>(signers);
        for (VerifierKey key : proved.firstKeys()) {
            if (!verifiers.containsKey(key.origin().ledgerId())) {
                all.add(Signer.of(key));
            }
        }
        return new Keyring(all, threshold);
    }

    /**
     * Returns the verifier for a ledger's checkpoints.
     *
     * @throws ProofException if the keyring has no key of that ledger
     */
    public CheckpointVerifier of(LedgerId ledger) throws ProofException {
        CheckpointVerifier verifier = verifiers.get(ledger);
        if (verifier == null) {
            throw new ProofException(
                    ProofException.Step.CHECKPOINT,
                    "it belongs to ledger " + ledger + ", the verifier keys to " + verifiers.keySet()
                            + ": give a key of that ledger");
        }
        return verifier;
    }

    /** Returns the verifier of the ledger whose key was given first. */
    CheckpointVerifier first() {
        return verifiers.values().iterator().next();
    }

    /**
     * Returns the verifier for the ledger that a receipt's checkpoint names.
     *
     * @throws ProofException if the checkpoint is malformed, or the keyring has no key of that ledger
     */
    public CheckpointVerifier of(Receipt receipt) throws ProofException {
        try {
            return of(Checkpoint.parse(receipt.checkpoint()).origin().ledgerId());
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.CHECKPOINT, e.getMessage());
        }
    }
}
