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
 * Checks the signatures of retired keys in one file, and says what they leave unproved.
 *
 * <p>Threading: one thread; for one command.
 */
final class RetiredKeys implements RetiredKeyPolicy {
    private final CliSession session;
    private final Keyring keyring;
    private final List<VerifierKey> followed;
    private final List<GrowthProof> proofs;
    private final Set<String> reasons = new LinkedHashSet<>();
    private boolean lacksProof;

    /** @param proofs those of {@code --consistency} */
    RetiredKeys(CliSession session, TrustedKeys keys, List<GrowthProof> proofs) {
        this.session = session;
        this.keyring = keys.keyring(session.messages());
        this.followed = keys.followed();
        this.proofs = proofs;
    }

    /** The keys of {@code --key}. What they leave unproved is collected here. */
    Keyring keyring() {
        return keyring.forThePast(this);
    }

    @Override
    public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException {
        // Shards may need different proofs for the same sizes.
        List<ConsistencyProof> fitting = proofs.stream()
                .map(GrowthProof::proof)
                .filter(proof -> proof.oldSize() == checkpoint.treeSize() && proof.newSize() == end.size())
                .toList();
        if (fitting.isEmpty()) {
            lacksProof = true;
            return false;
        }
        if (fitting.stream().noneMatch(proof -> proof.proves(checkpoint.root(), end.root()))) {
            end.verify(checkpoint, fitting.get(0));
        }
        return true;
    }

    @Override
    public void unproved(Checkpoint checkpoint, String reason) {
        reasons.add(reason);
        session.out().alsoUnproved("retired-key");
    }

    /** Whether retired keys leave nothing unproved. */
    boolean areProved() {
        return reasons.isEmpty();
    }

    /**
     * The beginning of the verdict of a valid file.
     *
     * @param sentence what the file proves if no retired key is in doubt
     */
    String verdict(Style style, String sentence) {
        return areProved() ? style.good("✓") + " " + sentence : doubt();
    }

    /** The lines that replace the tick. */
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

    /** If a stolen key is refused for lack of a proof, adds what the user can do. */
    ProofException explained(ProofException refusal) {
        return lacksProof && refusal.reason().contains("stolen key")
                ? new ProofException(refusal.step(), refusal.reason() + ". " + advice())
                : refusal;
    }

    /** A plain list cannot say that a key is retired. So this notes each signing key that has a later one. */
    void noteOlderKeys(List<Checkpoint> verified) throws ProofException {
        Set<String> ids = new LinkedHashSet<>();
        for (Checkpoint checkpoint : verified) {
            List<VerifierKey> signed =
                    keyring.of(checkpoint.origin().ledgerId()).signersOf(checkpoint);
            if (signed.stream().filter(key -> !followed.contains(key)).count() < keyring.threshold()) {
                signed.stream().filter(followed::contains).forEach(key -> ids.add(key.keyId()));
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
