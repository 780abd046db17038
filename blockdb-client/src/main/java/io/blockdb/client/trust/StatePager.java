package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.client.ProvedPage;
import io.blockdb.client.UnprovedException;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.ProvedTail;
import io.blockdb.proof.evidence.TailVerifier;
import io.blockdb.proof.evidence.TailedProof;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.function.Supplier;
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
     * @param aged whether {@link StateQuestion#atLeast()} replaces the floor, so that the server may answer from an
     *     older root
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
        ProvedPage page = trusted.cosignedIfNeeded(from -> checked(id, fetch(id, () -> from.state(id, asked))));
        // The question has checked how new the state is, so an older checkpoint of the same history will do.
        trusted.trust(page.state().checkpoint());
        next = page.state().nextQuestion().orElse(null);
        if (next == null) {
            ledgers.remove();
        }
        return page;
    }

    /** The checked answer about the present of one key, with its evidence. */
    record Newest(TailedProof proof, TailVerifier.Result result) {}

    /** Instead of {@link #next}, if the question is about the present of one key. The answer may have a tail. */
    Newest newest() {
        LedgerId id = ledgers.remove();
        StateQuestion asked = questions.getOrDefault(id, question);
        KnownTails tails = trusted.tails();
        ProvedTail known = tails.of(id, asked.table());
        TailedProof.Known blocks = known == null ? TailedProof.Known.NOTHING : known.blocks();
        Newest newest = trusted.cosignedIfNeeded(from ->
                checked(id, fetch(id, () -> from.stateWithTail(id, asked, aged, blocks)), asked, known));
        TailedProof.Tail shown = newest.proof.tail();
        ProvedTail tail = newest.result.tail();
        long size = newest.result.checkpoint().treeSize();
        if (shown != null && size != blocks.end()) {
            // One of these trees is mostly the remembered one, which saves a request.
            KnownPrefixes prefixes = trusted.prefixesOf(id);
            prefixes.offer(
                    new ConsistencyProof(newest.result.page().checkpoint().treeSize(), size, shown.rootPath()));
            if (shown.knownPath() != null) {
                prefixes.offer(new ConsistencyProof(blocks.end(), size, shown.knownPath()));
            }
        }
        trusted.trust(newest.result.checkpoint());
        if (tail != null) {
            tails.keep(id, asked.table(), tail);
        }
        return newest;
    }

    private Newest checked(LedgerId id, TailedProof proof, StateQuestion asked, @Nullable ProvedTail known) {
        try {
            TailVerifier.Result result = TailVerifier.verify(proof, asked, trusted.keys(), known);
            requireLedger(id, result.page(), proof::toJson);
            return new Newest(proof, result);
        } catch (ProofException e) {
            trusted.tails().forget(id, asked.table());
            throw invalid(id, e, proof.toJson());
        }
    }

    private <T> T fetch(LedgerId id, Supplier<T> request) {
        try {
            return request.get();
        } catch (IllegalArgumentException e) {
            // A directory that was set back lacks the blocks of the floor. That is no mistake of the caller.
            trusted.present(id);
            throw e;
        }
    }

    private ProvedPage checked(LedgerId id, StateProof proof) {
        try {
            ProvedState state = pages.add(proof);
            requireLedger(id, state, proof::toJson);
            if (ledgers.size() == 1 && state.nextQuestion().isEmpty()) {
                pages.finish();
            }
            return new ProvedPage(proof, state);
        } catch (ProofException e) {
            throw invalid(id, e, proof.toJson());
        }
    }

    private static void requireLedger(LedgerId id, ProvedState state, Supplier<String> evidence) {
        LedgerId found = state.checkpoint().origin().ledgerId();
        if (!found.equals(id)) {
            throw UnprovedException.of(
                    "ledger " + id + " was asked, but the proof is from ledger " + found, evidence.get(), null);
        }
    }

    private UnprovedException invalid(LedgerId id, ProofException cause, String evidence) {
        if (cause.step() == ProofException.Step.STATE) {
            // If the history was changed, that is the better message.
            trusted.present(id);
        }
        return UnprovedException.of("the proof of state is invalid: " + cause.getMessage(), evidence, cause);
    }
}
