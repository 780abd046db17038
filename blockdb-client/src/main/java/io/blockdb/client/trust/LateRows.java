package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.ProvedMoment.LateEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * The revisions that late transactions add to a proved answer. Such a transaction is committed inside a cut of shards,
 * and writes its entries after it, so the pages of the cut lack them.
 *
 * <p>Threading: one thread at a time.
 */
public final class LateRows {
    private static final Comparator<ProvedRevision> ORDER = Comparator.<ProvedRevision, byte[]>comparing(
                    ProvedRevision::key, Arrays::compareUnsigned)
            .thenComparingLong(ProvedRevision::sequence);

    private final StateQuestion question;
    private final Map<LedgerId, NavigableSet<ProvedRevision>> waiting = new HashMap<>();
    private final Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

    /** No revisions yet. */
    public LateRows(StateQuestion question) {
        this.question = question;
    }

    /** The keys that a question is about. */
    static KeyRange range(StateQuestion question) {
        byte[] key = question.key();
        return switch (question.kind()) {
            case KEY, HISTORY -> KeyRange.between(key, Arrays.copyOf(key, key.length + 1));
            case PREFIX -> KeyRange.prefix(key);
            case RANGE -> KeyRange.between(key.length == 0 ? null : key, question.end());
        };
    }

    static ProvedRevision revision(ProvedEntry entry) {
        return new ProvedRevision(
                entry.key(),
                entry.deletion(),
                entry.value(),
                entry.author(),
                entry.expiresAt(),
                entry.sequence(),
                entry.height());
    }

    /** Whether no late entry was added. */
    public boolean isEmpty() {
        return keys.isEmpty();
    }

    /** Whether the question is about an entry. */
    public boolean asks(LateEntry entry) {
        return entry.leaf().isOf(question.table())
                && range(question).contains(entry.leaf().key());
    }

    /**
     * Takes a late entry, before the first page is merged.
     *
     * @param receipt what its receipt proves
     * @throws ProofException if that is another entry
     */
    public void add(LateEntry entry, ProvedEntry receipt) throws ProofException {
        // The bundle and the receipt may be under checkpoints that nobody has connected.
        if (!receipt.checkpoint().origin().ledgerId().equals(entry.ledger())
                || receipt.sequence() != entry.sequence()
                || !entry.leaf().isOf(receipt.table())
                || !Arrays.equals(entry.leaf().key(), receipt.key())) {
            throw new ProofException(
                    ProofException.Step.MOMENT,
                    "expected the receipt of the late entry " + entry.sequence() + " of ledger " + entry.ledger());
        }
        keys.add(receipt.key());
        waiting.computeIfAbsent(entry.ledger(), ledger -> new TreeSet<>(ORDER)).add(revision(receipt));
    }

    /** The revisions of a page, with the late ones that belong there. Pages must come in their order. */
    public List<ProvedRevision> merge(ProvedState page) {
        NavigableSet<ProvedRevision> late =
                waiting.get(page.checkpoint().origin().ledgerId());
        if (late == null) {
            return page.revisions();
        }
        List<ProvedRevision> merged = new ArrayList<>();
        for (ProvedRevision revision : page.revisions()) {
            while (!late.isEmpty() && Arrays.compareUnsigned(late.first().key(), revision.key()) < 0) {
                moveFirst(late, merged);
            }
            if (question.kind() == StateQuestion.Kind.HISTORY || !keys.contains(revision.key())) {
                merged.add(revision);
            }
        }
        while (!late.isEmpty() && page.nextQuestion().isEmpty()) {
            moveFirst(late, merged);
        }
        return merged;
    }

    private void moveFirst(NavigableSet<ProvedRevision> late, List<ProvedRevision> merged) {
        ProvedRevision revision = late.first();
        late.remove(revision);
        if (question.kind() == StateQuestion.Kind.HISTORY
                || late.isEmpty()
                || !Arrays.equals(late.first().key(), revision.key())) {
            merged.add(revision);
        }
    }
}
