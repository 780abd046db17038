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
 * Fetches and checks the pages of a state proof, one ledger after another. The last page is returned only after
 * checking that no page or shard is missing.
 *
 * <p>Threading: not thread-safe.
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
     * Creates a pager that reads each ledger independently, without a cross-shard snapshot. Unless the query fixes a
     * block count, each ledger's state must include its trusted checkpoint and this client's own writes.
     *
     * @throws IllegalArgumentException if the query fixes one block count but spans several ledgers
     */
    public StatePager(TrustedDatabase trusted, StateQuestion question) {
        this(trusted, question, Map.of(), false);
    }

    /**
     * Creates a pager that may be pinned to a snapshot.
     *
     * @param heights the height of the snapshot's last block in each ledger; empty to let the query determine it
     * @param aged whether {@link StateQuestion#atLeast()} is the only freshness requirement, so that the server may
     *     respond from an older root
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
        StateQuestion pageQuestion = next == null ? questions.getOrDefault(id, question) : next;
        ProvedPage page = trusted.cosignedIfNeeded(from -> checked(id, fetch(id, () -> from.state(id, pageQuestion))));
        // The query has already enforced freshness, so an older checkpoint of the same history is acceptable.
        trusted.trust(page.state().checkpoint());
        next = page.state().nextQuestion().orElse(null);
        if (next == null) {
            ledgers.remove();
        }
        return page;
    }

    /** The verified current state of one key, with the proof from which it was derived. */
    record Newest(TailedProof proof, TailVerifier.Result result) {}

    /**
     * Fetches and checks the current state of one key. For such a query, call this method instead of {@link #next()}.
     * The proof may then include the entries written since the table's latest root, so the server need not wait for a
     * new root.
     */
    Newest newest() {
        LedgerId id = ledgers.remove();
        StateQuestion pageQuestion = questions.getOrDefault(id, question);
        KnownTails tails = trusted.tails();
        ProvedTail known = tails.of(id, pageQuestion.table());
        TailedProof.Known blocks = known == null ? TailedProof.Known.NOTHING : known.blocks();
        Newest newest = trusted.cosignedIfNeeded(from ->
                checked(id, fetch(id, () -> from.stateWithTail(id, pageQuestion, aged, blocks)), pageQuestion, known));
        TailedProof.Tail shown = newest.proof.tail();
        ProvedTail tail = newest.result.tail();
        long size = newest.result.checkpoint().treeSize();
        if (shown != null && size != blocks.end()) {
            // Cache the consistency proofs that came with the response. One of them usually starts at the trusted
            // checkpoint, which saves the request for that proof.
            KnownPrefixes prefixes = trusted.prefixesOf(id);
            prefixes.offer(
                    new ConsistencyProof(newest.result.page().checkpoint().treeSize(), size, shown.rootPath()));
            if (shown.knownPath() != null) {
                prefixes.offer(new ConsistencyProof(blocks.end(), size, shown.knownPath()));
            }
        }
        trusted.trust(newest.result.checkpoint());
        if (tail != null) {
            tails.keep(id, pageQuestion.table(), tail);
        }
        return newest;
    }

    private Newest checked(LedgerId id, TailedProof proof, StateQuestion pageQuestion, @Nullable ProvedTail known) {
        try {
            TailVerifier.Result result = TailVerifier.verify(proof, pageQuestion, trusted.keys(), known);
            requireLedger(id, result.page(), proof::toJson);
            return new Newest(proof, result);
        } catch (ProofException e) {
            trusted.tails().forget(id, pageQuestion.table());
            throw invalid(id, e, proof.toJson());
        }
    }

    private <T> T fetch(LedgerId id, Supplier<T> request) {
        try {
            return request.get();
        } catch (IllegalArgumentException e) {
            // A data directory that was rolled back lacks the required blocks. Report that, rather than a caller's
            // mistake.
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
            // The proof may have failed because the ledger was forked or rolled back. Check the newest checkpoint,
            // which throws a more specific exception in those cases.
            trusted.present(id);
        }
        return UnprovedException.of("the proof of state is invalid: " + cause.getMessage(), evidence, cause);
    }
}
