package io.blockdb.proof;

import static io.blockdb.proof.StateVerifier.refusal;

import io.blockdb.base.LedgerId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Checks that proofs of state form a whole answer: every page, and for a list every shard. The pages of each ledger
 * come in their order. Only the last page of each ledger is kept.
 *
 * <p>Threading: one thread.
 */
public final class StatePages {
    private final Function<LedgerId, StateQuestion> questions;
    private final Keyring keys;
    private final Map<LedgerId, ProvedState> lastPages = new HashMap<>();

    /** @param keys must all belong to one database */
    public StatePages(StateQuestion question, Keyring keys) {
        this(ledger -> question, keys);
    }

    /** @param questions the first question for each ledger; they differ only in their numbers of blocks */
    public StatePages(Function<LedgerId, StateQuestion> questions, Keyring keys) {
        this.questions = questions;
        this.keys = keys;
    }

    /**
     * Checks the next page of a ledger.
     *
     * @throws ProofException if the proof is not valid, or is not that page
     */
    public ProvedState add(StateProof proof) throws ProofException {
        LedgerId ledger = keys.of(proof.receipt()).origin().ledgerId();
        ProvedState previous = lastPages.get(ledger);
        StateQuestion question = previous == null
                ? questions.apply(ledger)
                : previous.nextQuestion().orElseThrow(() -> refusal("a page follows the last one of its ledger"));
        ProvedState page = StateVerifier.verify(proof, question, keys);
        for (Map.Entry<LedgerId, ProvedState> other : lastPages.entrySet()) {
            StateRoot root = other.getValue().root();
            if (root.shards() != page.root().shards()
                    || (root.shard() == page.root().shard()) != other.getKey().equals(ledger)) {
                throw refusal("ledger " + ledger + " answers as shard "
                        + page.root().shard() + " of "
                        + page.root().shards() + ", after ledger " + other.getKey() + " as shard " + root.shard()
                        + " of " + root.shards());
            }
        }
        lastPages.put(ledger, page);
        return page;
    }

    /**
     * Checks that nothing is missing. Only then are the pages a complete answer.
     *
     * @return the last page of each ledger, in the order of the shards
     * @throws ProofException if a page or a shard is missing
     */
    public List<ProvedState> finish() throws ProofException {
        if (lastPages.isEmpty()) {
            throw refusal("there is no page");
        }
        for (Map.Entry<LedgerId, ProvedState> last : lastPages.entrySet()) {
            if (last.getValue().nextQuestion().isPresent()) {
                throw refusal("the last pages of ledger " + last.getKey() + " are missing");
            }
            long shards = last.getValue().root().shards();
            if (!questions.apply(last.getKey()).isAboutOneKey() && lastPages.size() != shards) {
                throw refusal("the list has pages of " + lastPages.size() + " of " + shards + " shards");
            }
        }
        return lastPages.values().stream()
                .sorted(Comparator.comparingLong(page -> page.root().shard()))
                .toList();
    }
}
