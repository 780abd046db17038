package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.client.RefusedException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.ProofException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A policy for checkpoints signed by a retired key. It fetches the consistency proof from the checkpoint to the ledger
 * tree at which the key was retired. An honest server can always supply that proof, so a checkpoint is rejected if the
 * proof is missing.
 *
 * <p>Threading: not thread-safe. An instance serves one client call.
 */
final class FetchedEnds implements RetiredKeyPolicy {
    private final UntrustedEvidenceSource source;
    private final Function<LedgerId, @Nullable LedgerId> ledgerParameter;
    private final Set<Checkpoint> proved = new HashSet<>();

    /**
     * Creates a policy that fetches the proofs from {@code source}.
     *
     * @param ledgerParameter maps a ledger id to the ledger argument of a request, which is null for the only ledger or
     *     shard 0
     */
    FetchedEnds(UntrustedEvidenceSource source, Function<LedgerId, @Nullable LedgerId> ledgerParameter) {
        this.source = source;
        this.ledgerParameter = ledgerParameter;
    }

    @Override
    public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException {
        if (proved.contains(checkpoint)) {
            return true;
        }
        GrowthProof growth;
        try {
            growth = source.growth(
                    ledgerParameter.apply(checkpoint.origin().ledgerId()), checkpoint.treeSize(), end.size());
        } catch (RefusedException e) {
            // Only status 400 or 404 means that the ledger lacks these blocks. Any other rejection is propagated.
            if (e.status() != 400 && e.status() != 404) {
                throw e;
            }
            return false;
        }
        if (growth == null) {
            return false;
        }
        end.verify(checkpoint, growth.proof());
        proved.add(checkpoint);
        return true;
    }
}
