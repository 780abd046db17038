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
 * Lets a retired key count if the source proves that its checkpoint leads to the end of the key. An honest source has
 * that proof, so nothing passes without it.
 *
 * <p>Threading: one thread; for one call.
 */
final class FetchedEnds implements RetiredKeyPolicy {
    private final UntrustedEvidenceSource source;
    private final Function<LedgerId, @Nullable LedgerId> names;
    private final Set<Checkpoint> proved = new HashSet<>();

    /** @param names says what the source calls a ledger */
    FetchedEnds(UntrustedEvidenceSource source, Function<LedgerId, @Nullable LedgerId> names) {
        this.source = source;
        this.names = names;
    }

    @Override
    public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException {
        if (proved.contains(checkpoint)) {
            return true;
        }
        GrowthProof growth;
        try {
            growth = source.growth(names.apply(checkpoint.origin().ledgerId()), checkpoint.treeSize(), end.size());
        } catch (RefusedException e) {
            // Only these say that the ledger lacks the blocks.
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
