package io.blockdb.evidence;

import static io.blockdb.evidence.EvidencePartChecker.require;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.proof.evidence.Totals;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the lines that an evidence file has only if it answers a query: the listed entries, the signed count of
 * writes, the table roots or totals, and the state proofs. An instance checks one <i>part</i>, which is the file's
 * section for one ledger. It follows the steps of docs/internals/evidence-questions.md. {@link EvidencePartChecker}
 * reads all other lines.
 *
 * <p>Threading: not thread-safe. An instance is used once.
 */
final class AnswerChecker {
    private final EvidencePartChecker part;
    private final Keyring keyring;
    private final Evidence.Beginning beginning;
    private final EvidenceQuestion question;
    private final Checkpoint head;
    private final long start;
    private final long end;
    private final Bounds bounds;
    private final List<ProvedEntry> writes = new ArrayList<>();
    private final Set<Long> listed = new HashSet<>();

    private Coverage.Proves proves = Coverage.Proves.NOTHING;

    /**
     * The table's cumulative entry count over the ledger's first {@link #laterBlocks} blocks. Both numbers come from
     * the later of the two table roots, or {@link Totals}, that enclose the period.
     */
    private long laterEntries;

    private long laterBlocks;

    /**
     * Whether the table root in every state proof itself covers the queried snapshot. False if a state proof instead
     * relies on the signers' confirmation that the table has not changed since the root.
     */
    private boolean statesHaveRoots = true;

    AnswerChecker(EvidencePartChecker part, Keyring keyring, Evidence.Beginning beginning, Bounds bounds) {
        this.part = part;
        this.keyring = keyring;
        this.beginning = beginning;
        this.question = Objects.requireNonNull(beginning.question());
        this.head = beginning.head();
        this.bounds = bounds;
        this.start = bounds.start;
        this.end = bounds.end;
    }

    private boolean isInPeriod(@Nullable ProvedEntry entry) {
        return entry != null && entry.height() >= start && entry.height() < end;
    }

    /**
     * Checks the entries that the evidence file shows for this ledger, and records which of them are rows of the
     * query's result. An entry that was overwritten before the queried period is rejected, unless its value was erased
     * during that period.
     *
     * <p>If the query is a log with filters, this method also reads the file's {@code listed} line, which gives the
     * sequences of the entries that match the filters.
     */
    void entries(List<Evidence.Revision> revisions) throws MalformedException, ProofException {
        for (List<Evidence.Revision> history : Answer.byKey(revisions).values()) {
            require(
                    question.kind() != EvidenceQuestion.Kind.FIND
                            || (history.size() == 1 && !history.get(0).entry().deletion()),
                    "a record that was found must have one entry, which is no delete");
            for (int i = 0; i < history.size(); i++) {
                ProvedEntry entry = history.get(i).entry();
                ProvedEntry erasure = history.get(i).erasure();
                boolean replacedBefore =
                        i + 1 < history.size() && history.get(i + 1).entry().height() < start;
                require(
                        !replacedBefore || isInPeriod(erasure),
                        "entry " + entry.sequence() + " does not belong to the period");
                Stream.of(entry, erasure).filter(this::isInPeriod).forEach(each -> listed.add(each.sequence()));
                if (isInPeriod(entry)) {
                    writes.add(entry);
                }
            }
        }
        if (question.listsEntries()) {
            JsonReader json = new JsonReader(part.take());
            List<Long> matching = json.field('{', "listed").list(JsonReader::number);
            EvidencePartChecker.end(json);
            listed.retainAll(new HashSet<>(matching));
            require(
                    matching.equals(listed.stream().sorted().toList()),
                    "the listed entries are not among those of the period, in their order");
            require(
                    !beginning.appliesKind() || Corrections.listsExactly(question, revisions, start, listed),
                    "the listed writes are not those of the kinds that the question names");
        }
    }

    /**
     * Reads and checks the evidence of completeness: the signed count of writes, the table roots or {@link Totals}, and
     * the state proofs. Returns the queried period in this ledger.
     */
    Answer.Period completeness(List<Evidence.Revision> revisions) throws MalformedException, ProofException {
        boolean hasPeriod = question.kind() != EvidenceQuestion.Kind.FIND;
        Answer.Count count = hasPeriod && part.isNext("count") ? count() : null;
        boolean hasRoots = hasPeriod && part.isNext("roots");
        long rootHeight = hasRoots ? roots(count) : -1;
        boolean hasTotals = hasPeriod && !hasRoots && beginning.tellsOfBreaks() && part.isNext("totals");
        if (hasTotals) {
            totals(count, Corrections.count(revisions, start));
        }
        // A single member can write false table roots or totals. With a threshold above 1, those therefore prove
        // nothing unless enough signers have also signed the count of writes.
        if (keyring.threshold() > 1 && (count == null || count.signers() == 0)) {
            proves = Coverage.Proves.NOTHING;
        }
        // A proof by table roots or totals must come with state proofs. Otherwise a file that shows an outdated value
        // as "before" would count as proved.
        if (hasRoots || hasTotals || part.isNext("state")) {
            for (List<Evidence.Revision> history : Answer.byKey(revisions).values()) {
                for (long blocks : question.provedAt(start, end)) {
                    state(history, blocks);
                }
            }
        }
        return new Answer.Period(
                start,
                end,
                bounds.timeOf(start - 1),
                bounds.timeOf(end - 1),
                listed,
                listedWrites(),
                count,
                rootHeight);
    }

    private long listedWrites() {
        return writes.stream()
                .filter(write -> listed.contains(write.sequence()))
                .count();
    }

    /**
     * Returns what the checked lines prove to be complete, and up to which block. Call it after {@link #completeness}.
     */
    Coverage coverage() {
        boolean writesDetermineRows =
                beginning.tellsOfBreaks() ? question.isAnsweredByWrites() : listedWrites() == writes.size();
        // The later table root must reach the end of the period. An idle table's old root has the right entry count,
        // but says nothing about later blocks.
        boolean reaches = laterBlocks >= end || (question.to() == null && laterBlocks > start);
        return proves != Coverage.Proves.NOTHING && writesDetermineRows && reaches && statesHaveRoots
                ? part.coverage.build(proves, Math.min(laterBlocks, end))
                : part.coverage.build(Coverage.Proves.NOTHING, end);
    }

    private Answer.Count count() throws MalformedException, ProofException {
        JsonReader json = new JsonReader(part.take());
        Checkpoint note = Checkpoint.parse(json.field('{', "count").string());
        EvidencePartChecker.end(json);
        EntryCount count = EntryCount.in(note);
        long counted = count == null ? 0 : count.entries();
        require(
                note.treeSize() == head.treeSize()
                        && note.root().equals(head.root())
                        && new EntryCount(EntryCount.hashOf(question.table()), start, end, counted).equals(count),
                "the count is about another history, table or period");
        CheckpointVerifier trusted = keyring.of(head.origin().ledgerId());
        int signers = trusted.countSignersWithoutStolenKeys(note);
        if (signers >= keyring.threshold()) {
            trusted.verify(note);
        }
        String numbers = "the signers have counted " + counted + ", and the file has " + writes.size();
        require(writes.size() <= counted, "the count of the writes is false: " + numbers);
        require(writes.size() == counted || !question.filters().isEmpty(), "a write is missing: " + numbers);
        return new Answer.Count(counted, signers >= keyring.threshold() ? signers : 0);
    }

    /**
     * Rejects the file if it understates the period's writes. The table roots or totals prove that there are at least
     * {@code shown}. The signed count must reach that number, and so must the file's writes if the query has no filter.
     */
    private void requireAtLeast(long shown, String by, Answer.@Nullable Count count) throws ProofException {
        String numbers = "the " + by + " show at least " + shown;
        require(count == null || shown <= count.writes(), "the count of the writes is false: " + numbers);
        require(
                shown <= writes.size() || !question.filters().isEmpty(),
                "a write is missing: " + numbers + ", and the file has " + writes.size());
    }

    private void totals(Answer.@Nullable Count count, long corrections) throws MalformedException, ProofException {
        ReceiptPair both = new ReceiptPair(part, beginning, "totals");
        Totals first = both.totalsAt(start, both.older);
        Totals second = both.totalsAt(end, both.newer);
        requireAtLeast(second.writesSince(first), "totals", count);
        require(
                writes.size() <= second.writesSince(first) && corrections <= second.correctionsSince(first),
                "the totals are false: the file has more writes than they allow");
        laterBlocks = second.blocks();
        laterEntries = second.entries();
        if (writes.size() == second.writesSince(first)) {
            proves = Coverage.Proves.WRITES;
        } else if (Corrections.areAskedBy(question) && corrections == second.correctionsSince(first)) {
            proves = Coverage.Proves.CORRECTIONS;
        }
    }

    /**
     * Reads and checks the two table roots around the period. Returns the height of the later of the blocks that
     * contain them.
     */
    private long roots(Answer.@Nullable Count count) throws MalformedException, ProofException {
        ReceiptPair both = new ReceiptPair(part, beginning, "roots");
        Receipt older = both.older;
        Receipt newer = both.newer;
        StateRoot first = older == null ? null : both.root(older);
        StateRoot second = both.root(newer);
        long from = first == null ? 1 : first.blocks();
        long between = second.entries() - (first == null ? 0 : first.entries());
        require(
                from <= start && from <= second.blocks(),
                "the first root is not from before the period and the second root");
        if (from == start && second.blocks() <= end) {
            requireAtLeast(between, "roots", count);
        }
        laterBlocks = second.blocks();
        laterEntries = second.entries();
        if (between == writes.size() && writes.stream().allMatch(write -> write.height() < second.blocks())) {
            proves = Coverage.Proves.WRITES;
        }
        return Math.max(newer.height(), older == null ? 0 : older.height());
    }

    /**
     * Reads the state proof for a record in the snapshot after the given number of blocks. The proof must find the same
     * newest entry as the file shows for those blocks, or no entry if the file shows none.
     */
    private void state(List<Evidence.Revision> history, long blocks) throws MalformedException, ProofException {
        ProvedEntry oldest = history.get(0).entry();
        ProvedState state =
                part.statePage(StateQuestion.key(question.table(), oldest.key()).at(blocks));
        statesHaveRoots &= state.root().blocks() >= blocks || state.root().entries() >= laterEntries;
        List<Long> shown = history.stream()
                .map(Evidence.Revision::entry)
                .filter(entry -> entry.height() < blocks)
                .map(ProvedEntry::sequence)
                .max(Long::compare)
                .stream()
                .toList();
        List<Long> found =
                state.revisions().stream().map(ProvedRevision::sequence).toList();
        require(
                state.nextQuestion().isEmpty() && found.equals(shown),
                "after block " + (blocks - 1) + ", the newest entry of a record was " + found + ", but the file shows "
                        + shown);
    }
}
