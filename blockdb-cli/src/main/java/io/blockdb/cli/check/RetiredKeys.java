package io.blockdb.cli.check;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Style;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides whether to accept the signatures of retired keys in one proof file, using the consistency proofs that the
 * user supplied. It collects whatever remains unproved, for the verdict.
 *
 * <p>Threading: not thread-safe; each command creates its own.
 */
final class RetiredKeys implements RetiredKeyPolicy {
    private final CliSession session;
    private final Keyring keyring;
    private final List<VerifierKey> possiblyRetired;
    private final List<GrowthProof> proofs;
    private final Set<String> reasons = new LinkedHashSet<>();
    private boolean lacksProof;

    /**
     * Creates the policy for one proof file.
     *
     * @param proofs the consistency proofs of {@code --consistency}
     */
    RetiredKeys(CliSession session, TrustedKeys keys, List<GrowthProof> proofs) {
        this.session = session;
        this.keyring = keys.keyring(session.messages());
        this.possiblyRetired = keys.followed();
        this.proofs = proofs;
    }

    /** Returns the keyring of {@code --key}, which refers signatures by retired keys to this policy. */
    Keyring keyring() {
        return keyring.forThePast(this);
    }

    @Override
    public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException {
        // Try every proof between these two sizes, because proofs for different shards can have the same sizes.
        List<ConsistencyProof> candidates = proofs.stream()
                .map(GrowthProof::proof)
                .filter(proof -> proof.oldSize() == checkpoint.treeSize() && proof.newSize() == end.size())
                .toList();
        if (candidates.isEmpty()) {
            lacksProof = true;
            return false;
        }
        if (candidates.stream().noneMatch(proof -> proof.proves(checkpoint.root(), end.root()))) {
            end.verify(checkpoint, candidates.get(0));
        }
        return true;
    }

    @Override
    public void unproved(Checkpoint checkpoint, String reason) {
        reasons.add(reason);
        session.out().alsoUnproved("retired-key");
    }

    /** Returns whether no checkpoint so far has depended on an unconfirmed signature by a retired key. */
    boolean areProved() {
        return reasons.isEmpty();
    }

    /**
     * Returns the headline for a valid file: a check mark and {@code sentence}, or the text of {@link #doubt} if the
     * file depends on an unconfirmed signature by a retired key.
     *
     * @param sentence states what the file proves
     */
    String verdict(Style style, String sentence) {
        return areProved() ? style.good("✓") + " " + sentence : doubt();
    }

    /**
     * Returns the lines that replace the check mark when a proof depends on a retired key: what is unproved, and how to
     * resolve it.
     */
    String doubt() {
        List<String> lines = new ArrayList<>(List.of("Open: this rests on the word of a retired key"));
        reasons.forEach(
                reason -> lines.add("  Not proved: that it was signed before the key ended. The " + reason + "."));
        if (lacksProof) {
            lines.add("  " + advice() + ".");
            lines.add("  For a proof of state, that proves only the entries. Only a new file proves all.");
        } else {
            lines.add("  Ask the owner for a new file, which a current key signs.");
        }
        return String.join("\n", lines);
    }

    static String advice() {
        return "Ask the owner for the output of 'blockdb-cli prove-consistency --from FILE --to KEY_LIST', and give it"
                + " to 'check' with --consistency";
    }

    /**
     * Returns the exception with advice appended if a compromised key was rejected for lack of a consistency proof, and
     * otherwise unchanged.
     */
    ProofException explained(ProofException rejection) {
        return lacksProof && rejection.reason().contains("stolen key")
                ? new ProofException(rejection.step(), rejection.reason() + ". " + advice())
                : rejection;
    }

    /**
     * Prints a note if a verified checkpoint depends on a key that may be retired. Plain keys, unlike a key list, do
     * not record retirement. A key is therefore suspect if {@code --key} also contains a later key of the same signer.
     */
    void noteOlderKeys(List<Checkpoint> verified) throws ProofException {
        Set<String> ids = new LinkedHashSet<>();
        for (Checkpoint checkpoint : verified) {
            List<VerifierKey> signed =
                    keyring.of(checkpoint.origin().ledgerId()).signersOf(checkpoint);
            if (signed.stream().filter(key -> !possiblyRetired.contains(key)).count() < keyring.threshold()) {
                signed.stream().filter(possiblyRetired::contains).forEach(key -> ids.add(key.keyId()));
            }
        }
        if (!ids.isEmpty()) {
            session.messages()
                    .note("key " + String.join(", ", ids) + " has signed, and --key has a later key. Unless that is"
                            + " another member's or only prepared, the key is retired, and plain keys cannot say since"
                            + " when. Ask the owner for the output of 'blockdb-cli key list'");
        }
    }
}
