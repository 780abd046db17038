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
 * Merges the writes of late transactions into the pages of a proved read. A transaction is <i>late</i> if it commits
 * within a cross-shard snapshot, but its entries in another shard lie after the snapshot. Those entries belong to the
 * snapshot, although the snapshot's state proofs lack them.
 *
 * <p>Threading: not thread-safe.
 */
public final class LateRows {
    private static final Comparator<ProvedRevision> ORDER = Comparator.<ProvedRevision, byte[]>comparing(
                    ProvedRevision::key, Arrays::compareUnsigned)
            .thenComparingLong(ProvedRevision::sequence);

    private final StateQuestion question;
    private final Map<LedgerId, NavigableSet<ProvedRevision>> unmerged = new HashMap<>();
    private final Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

    /** Creates an empty set of late revisions for a query. */
    public LateRows(StateQuestion question) {
        this.question = question;
    }

    /** Returns the range of keys that a query covers. */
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

    /** Returns whether no late entry has been added. */
    public boolean isEmpty() {
        return keys.isEmpty();
    }

    /** Returns whether a late entry is in the query's table and key range. */
    public boolean asks(LateEntry entry) {
        return entry.leaf().isOf(question.table())
                && range(question).contains(entry.leaf().key());
    }

    /**
     * Adds a late entry. All late entries must be added before the first page is merged.
     *
     * @param receipt the result of verifying the entry's receipt, which supplies its value
     * @throws ProofException if the receipt belongs to another entry
     */
    public void add(LateEntry entry, ProvedEntry receipt) throws ProofException {
        // Compare table and key as well as the sequence. The bundle and the receipt may have checkpoints that are not
        // proved to belong to the same history.
        if (!receipt.checkpoint().origin().ledgerId().equals(entry.ledger())
                || receipt.sequence() != entry.sequence()
                || !entry.leaf().isOf(receipt.table())
                || !Arrays.equals(entry.leaf().key(), receipt.key())) {
            throw new ProofException(
                    ProofException.Step.MOMENT,
                    "expected the receipt of the late entry " + entry.sequence() + " of ledger " + entry.ledger());
        }
        keys.add(receipt.key());
        unmerged.computeIfAbsent(entry.ledger(), ledger -> new TreeSet<>(ORDER)).add(revision(receipt));
    }

    /**
     * Returns a page's revisions with the late revisions merged in by key. Except in a history, a late revision
     * replaces the page's revision of the same key. Each ledger's pages must be passed in order.
     */
    public List<ProvedRevision> merge(ProvedState page) {
        NavigableSet<ProvedRevision> late =
                unmerged.get(page.checkpoint().origin().ledgerId());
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
