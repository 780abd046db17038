package io.blockdb.proof;

import static io.blockdb.proof.StateVerifier.refusal;

import io.blockdb.base.LedgerId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Checks that a series of state proofs forms a complete query result: every page is present, and for a prefix or range,
 * every shard. Add the pages of each ledger in order, and then call {@link #finish}. Only the latest page of each
 * ledger is kept in memory.
 *
 * <p>Threading: not thread-safe.
 */
public final class StatePages {
    private final Function<LedgerId, StateQuestion> questions;
    private final Keyring keys;
    private final Map<LedgerId, ProvedState> lastPages = new HashMap<>();

    /**
     * Creates a checker that applies the same query to every ledger.
     *
     * @param keys the trusted keys, which must all belong to one database
     */
    public StatePages(StateQuestion question, Keyring keys) {
        this(ledger -> question, keys);
    }

    /**
     * Creates a checker with a separate query for each ledger, as a cross-shard snapshot needs.
     *
     * @param questions returns the query for a ledger's first page; the queries may differ only in their block counts
     */
    public StatePages(Function<LedgerId, StateQuestion> questions, Keyring keys) {
        this.questions = questions;
        this.keys = keys;
    }

    /**
     * Checks the next page of the ledger that the proof names, and returns the page's revisions.
     *
     * @throws ProofException if the proof is not valid, or is not that ledger's next page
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
     * Checks that no page or shard is missing. The result of the query is proved complete only once this method
     * returns.
     *
     * @return the last page of each ledger, in shard order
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
