package io.blockdb.db.commit;

import io.blockdb.base.Hash;
import io.blockdb.db.Commit;
import io.blockdb.db.Decision;
import io.blockdb.db.Outcome;
import io.blockdb.ledger.Ledger;
import io.blockdb.proof.BlockHeader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the decisions about a proposal's batches into the outcomes that their writers receive. */
final class CommitOutcomes {
    private CommitOutcomes() {}

    /**
     * Returns one outcome per decision, in the same order.
     *
     * @param earlierHeaders for each batch that repeats a batch of an earlier block, the header of that block; null for
     *     the other batches
     * @param appended the new block, or null if the proposal added no entries
     */
    static List<Outcome> of(
            List<Decision> decisions,
            List<@Nullable BlockHeader> earlierHeaders,
            Ledger.@Nullable AppendResult appended) {
        List<Outcome> outcomes = new ArrayList<>(decisions.size());
        for (int i = 0; i < decisions.size(); i++) {
            BlockHeader header = earlierHeaders.get(i);
            if (decisions.get(i) instanceof Decision.Refused refused) {
                outcomes.add(new Outcome.Refused(refused.reason()));
            } else if (decisions.get(i) instanceof Decision.Existing existing && header != null) {
                outcomes.add(new Outcome.Committed(
                        commit(header, header.hash(), existing.sequence(), existing.entries(), true)));
            } else if (appended == null) {
                throw new IllegalStateException("entries were decided and not appended");
            } else if (decisions.get(i) instanceof Decision.Existing existing) {
                outcomes.add(new Outcome.Committed(
                        commit(appended.header(), appended.hash(), existing.sequence(), existing.entries(), true)));
            } else if (decisions.get(i) instanceof Decision.Added added) {
                long sequence = appended.header().firstSequence() + added.firstEntry();
                outcomes.add(new Outcome.Committed(
                        commit(appended.header(), appended.hash(), sequence, added.entries(), false)));
            }
        }
        assert outcomes.size() == decisions.size() : "a writer would get the answer of another";
        return outcomes;
    }

    private static Commit commit(BlockHeader block, Hash hash, long sequence, int entries, boolean existing) {
        return new Commit(sequence, entries, block.height(), hash, block.timestamp(), existing);
    }
}
