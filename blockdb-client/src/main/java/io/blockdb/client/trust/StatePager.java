package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.client.ProvedPage;
import io.blockdb.client.UnprovedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Fetches and checks the pages of a proof of state, one ledger after the other. The last page is handed out only if the
 * answer is whole.
 *
 * <p>Threading: one thread at a time.
 */
public final class StatePager implements Iterator<ProvedPage> {
    private final TrustedDatabase trusted;
    private final StateQuestion question;
    private final Deque<LedgerId> ledgers;
    private final Map<LedgerId, StateQuestion> questions = new HashMap<>();
    private final StatePages pages;
    private final boolean aged;
    private @Nullable StateQuestion next;

    /**
     * The pages of each ledger by itself. Without a number of blocks in the question, they must reach the floor.
     *
     * @throws IllegalArgumentException if the question has one number of blocks for several ledgers
     */
    public StatePager(TrustedDatabase trusted, StateQuestion question) {
        this(trusted, question, Map.of(), false);
    }

    /**
     * @param heights the last block of each ledger; empty if the question decides
     * @param aged whether {@link StateQuestion#atLeast()} replaces the floor, so that the server may answer from an older root
     */
    StatePager(TrustedDatabase trusted, StateQuestion question, Map<LedgerId, Long> heights, boolean aged) {
        this.aged = aged;
        this.trusted = trusted;
        this.question = question;
        this.ledgers = new ArrayDeque<>(trusted.ledgersOf(question));
        if (question.at().isPresent() && ledgers.size() > 1) {
            throw new IllegalArgumentException("each shard has its own blocks, so a list of all cannot be at one");
        }
        if (heights.isEmpty() && question.at().isEmpty() && !aged) {
            trusted.learnBlocksOfParts();
        }
        for (LedgerId id : ledgers) {
            Long height = heights.get(id);
            questions.put(
                    id,
                    height != null
                            ? question.at(height + 1)
                            : question.at().isPresent() || aged
                                    ? question
                                    : question.atLeast(Math.max(question.atLeast(), trusted.floor(id))));
        }
        this.pages = new StatePages(id -> questions.getOrDefault(id, question), trusted.keys());
    }

    @Override
    public boolean hasNext() {
        return !ledgers.isEmpty();
    }

    @Override
    public ProvedPage next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        LedgerId id = ledgers.element();
        StateQuestion asked = next == null ? questions.getOrDefault(id, question) : next;
        ProvedPage page = trusted.cosignedIfNeeded(from -> checked(id, fetch(from, id, asked)));
        // The question has checked how new the state is, so an older checkpoint of the same history will do.
        trusted.trust(page.state().checkpoint());
        next = page.state().nextQuestion().orElse(null);
        if (next == null) {
            ledgers.remove();
        }
        return page;
    }

    private StateProof fetch(UntrustedEvidenceSource from, LedgerId id, StateQuestion asked) {
        try {
            return aged ? from.anyState(id, asked) : from.state(id, asked);
        } catch (IllegalArgumentException e) {
            // A directory that was set back lacks the blocks of the floor. That is no mistake of the caller.
            trusted.present(id);
            throw e;
        }
    }

    private ProvedPage checked(LedgerId id, StateProof proof) {
        try {
            ProvedState state = pages.add(proof);
            LedgerId found = state.checkpoint().origin().ledgerId();
            if (!found.equals(id)) {
                throw UnprovedException.of(
                        "ledger " + id + " was asked, but the proof is from ledger " + found, proof.toJson(), null);
            }
            if (ledgers.size() == 1 && state.nextQuestion().isEmpty()) {
                pages.finish();
            }
            return new ProvedPage(proof, state);
        } catch (ProofException e) {
            if (e.step() == ProofException.Step.STATE) {
                // If the history was changed, that is the better message.
                trusted.present(id);
            }
            throw UnprovedException.of("the proof of state is invalid: " + e.getMessage(), proof.toJson(), e);
        }
    }
}
