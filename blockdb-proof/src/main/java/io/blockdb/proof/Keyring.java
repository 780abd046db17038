package io.blockdb.proof;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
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

    /**
     * Creates the verifiers of all ledgers that the keys name.
     *
     * @param signers each may have keys of several ledgers
     * @param threshold how many signers must have signed a checkpoint, in every ledger
     * @throws IllegalArgumentException if {@link CheckpointVerifier} does not accept the signers of a ledger
     */
    public Keyring(List<Signer> signers, int threshold) {
        if (signers.isEmpty()
                || signers.stream().anyMatch(signer -> signer.keys().isEmpty())) {
            throw new IllegalArgumentException("there is no signer, or a signer has no verifier key");
        }
        this.signers = List.copyOf(signers);
        this.threshold = threshold;
        for (Signer signer : signers) {
            for (VerifierKey key : signer.keys()) {
                verifiers.computeIfAbsent(
                        key.origin().ledgerId(), ledger -> new CheckpointVerifier(signersOf(ledger), threshold));
            }
        }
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
     * cannot reach it.
     *
     * @param proved a layout whose receipt the caller has checked
     */
    public Keyring following(ShardLayout proved) {
        if (threshold > 1) {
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

    /** As {@link #of(LedgerId)}, for the ledger that the checkpoint of a receipt names. */
    public CheckpointVerifier of(Receipt receipt) throws ProofException {
        try {
            return of(Checkpoint.parse(receipt.checkpoint()).origin().ledgerId());
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.CHECKPOINT, e.getMessage());
        }
    }
}
