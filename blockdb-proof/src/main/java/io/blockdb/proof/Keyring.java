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
 * The trusted signers of one or more ledgers. A key counts only for the ledger that it names.
 *
 * <p>Immutable; may be used from any thread.
 */
public final class Keyring {
    private final Map<LedgerId, CheckpointVerifier> verifiers = new LinkedHashMap<>();
    private final List<Signer> signers;
    private final int threshold;
    private final Map<VerifierKey, KeyEnd> ends;

    /**
     * Creates the verifiers of all ledgers that the keys name.
     *
     * @param signers each may have keys of several ledgers
     * @param threshold how many signers must have signed a checkpoint, in every ledger
     * @throws IllegalArgumentException if {@link CheckpointVerifier} does not accept the signers of a ledger
     */
    public Keyring(List<Signer> signers, int threshold) {
        this(signers, threshold, Map.of());
    }

    /**
     * The keyring of a key list.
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

    /** The same keys for evidence about the past, as {@link CheckpointVerifier#forThePast} checks it. */
    public Keyring forThePast(RetiredKeyPolicy policy) {
        return new Keyring(this, policy);
    }

    /**
     * The keys that no key list has ended.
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
     * How many signers must have signed a checkpoint.
     *
     * @hidden
     */
    @Internal
    public int threshold() {
        return threshold;
    }

    /** The ledgers, in the order of their first keys. */
    public List<LedgerId> ledgers() {
        return List.copyOf(verifiers.keySet());
    }

    /**
     * Adds the first key of each shard that has no key here. Adds none if the threshold is above 1, because one key
     * cannot reach it. Adds none if a key list has ended a key, because a first key may then be retired too.
     *
     * @param proved a layout whose receipt the caller has checked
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
     * The verifier of a ledger.
     *
     * @throws ProofException if no key belongs to it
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

    /** The verifier of the first ledger. */
    CheckpointVerifier first() {
        return verifiers.values().iterator().next();
    }

    /** As {@link #of(LedgerId)}, for the ledger that the checkpoint of a receipt names. */
    public CheckpointVerifier of(Receipt receipt) throws ProofException {
        try {
            return of(Checkpoint.parse(receipt.checkpoint()).origin().ledgerId());
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.CHECKPOINT, e.getMessage());
        }
    }
}
