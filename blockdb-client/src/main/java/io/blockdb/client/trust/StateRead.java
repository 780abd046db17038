package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.client.AsOf;
import io.blockdb.client.ProvedPage;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.ProvedMoment.LateEntry;
import io.blockdb.proof.evidence.TailVerifier;
import io.blockdb.proof.evidence.TailedProof;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A proved read. Its rows are derived from the pages of a state proof, and so are proved to be the newest and complete.
 * With shards, it also merges in the entries of late transactions: those that commit within the snapshot, but have
 * entries after the snapshot.
 *
 * <p>Threading: not thread-safe.
 */
public final class StateRead extends CheckedRead {
    private final StatePager pages;
    private final LateRows late;
    private final @Nullable Consumer<String> file;

    /** The JSON lines of the late transactions' bundles and receipts, which follow the pages in a saved proof file. */
    private final List<String> lateEvidence = new ArrayList<>();

    private final AsOf cut;

    /**
     * Rechecks the pages as an offline checker would that does not know the cross-shard snapshot. If that check fails,
     * the saved proof file must name the snapshot. Null unless a read of the current state of several shards is being
     * saved to a file.
     */
    private final @Nullable StatePages withoutCut;

    /**
     * Whether the proof may include a tail: the entries written since the table's latest root. Never true when saving a
     * proof file, because that file has only plain pages, so that every checker can read it.
     */
    private final boolean acceptsTail;

    private boolean needsCut;
    private @Nullable TailedProof proof;

    /**
     * Starts a proved read, and resolves its point in time.
     *
     * @param now the time at which expiry is evaluated
     * @param file receives the lines of a proof file for {@code check-state}, each after it was checked; null to save
     *     none
     * @throws IllegalArgumentException if the query has a block count or a cursor, and a past point in time is also
     *     requested
     */
    public StateRead(
            TrustedDatabase trusted,
            StateQuestion question,
            AsOf requested,
            Instant now,
            @Nullable Consumer<String> file) {
        this(trusted, question, requested, now, file, false);
    }

    /**
     * Starts a proved read that may accept a stale state.
     *
     * @param aged whether {@link StateQuestion#atLeast()} is the only freshness requirement
     */
    StateRead(
            TrustedDatabase trusted,
            StateQuestion question,
            AsOf requested,
            Instant now,
            @Nullable Consumer<String> file,
            boolean aged) {
        super(trusted, question, requested.expiryTime(now));
        this.file = file;
        this.late = new LateRows(question);
        boolean fixed = question.at().isPresent() || question.cursor() != null;
        if (fixed && !requested.equals(AsOf.NOW)) {
            throw new IllegalArgumentException("the question names its blocks or its page, so it takes no AsOf");
        }
        if (!fixed && !aged && requested.equals(AsOf.NOW)) {
            trusted.learnBlocksOfParts();
        }
        findings.demandTimes();
        ReadMoment moment = new ReadMoment(trusted, question, requested, findings, !fixed);
        if (moment.lacksLateTransactions()) {
            throw UnprovedException.of(
                    "the server cannot name the transactions that end after this cut: upgrade the server", "", null);
        }
        moment.late().forEach(this::fetchLate);
        this.pages = new StatePager(trusted, question, moment.heights(), aged);
        this.acceptsTail = question.kind() == StateQuestion.Kind.KEY
                && !fixed
                && moment.heights().isEmpty()
                && file == null;
        this.cut = new AsOf(List.copyOf(moment.heights().values()), null);
        this.needsCut = !lateEvidence.isEmpty();
        this.withoutCut =
                file != null && requested.equals(AsOf.NOW) && !moment.heights().isEmpty()
                        ? new StatePages(ledger -> question, trusted.keys())
                        : null;
        findings.leavesOpen(Caveat.LATER_BLOCKS);
        findings.leavesOpen(Caveat.ROOT);
    }

    private void fetchLate(ReadMoment.Late transaction) {
        String bundle = transaction.bundle().bundle().toJson();
        List<LateEntry> entries =
                transaction.entries().stream().filter(late::asks).toList();
        if (file != null && !entries.isEmpty()) {
            lateEvidence.add(bundle);
        }
        for (LateEntry entry : entries) {
            ProvedReceipt receipt =
                    trusted.receiptIfShown(question.table(), entry.leaf().key(), entry.sequence());
            if (receipt == null) {
                throw UnprovedException.of(
                        "the server has no receipt of entry " + entry.sequence() + ", which its bundle names",
                        bundle,
                        null);
            }
            try {
                late.add(entry, receipt.entry());
            } catch (ProofException e) {
                throw UnprovedException.of(
                        "the moment is not proved: " + e.getMessage(),
                        receipt.receipt().toJson(),
                        e);
            }
            findings.restsOn(receipt.entry().checkpoint());
            if (file != null) {
                lateEvidence.add(receipt.receipt().toJson());
            }
        }
    }

    @Override
    public String evidence() {
        return proof == null ? "" : proof.toJson();
    }

    @Override
    boolean fetch() {
        if (acceptsTail) {
            fetchNewest();
            return false;
        }
        ProvedPage page = pages.next();
        ProvedState state = page.state();
        LedgerId ledger = state.checkpoint().origin().ledgerId();
        proof = new TailedProof(page.proof(), null);
        findings.restsOn(state.checkpoint());
        findings.reaches(ledger, state.at() - 1);
        Set<Long> unsalted = new HashSet<>();
        for (int i = 0; i < state.revisions().size(); i++) {
            StateProof.Entry entry = page.proof().entries().get(i);
            if (entry.value() == null && !isSalted(entry.leaf())) {
                unsalted.add(state.revisions().get(i).sequence());
            }
        }
        for (ProvedRevision revision : late.merge(state)) {
            add(ledger, revision, !unsalted.contains(revision.sequence()));
        }
        if (file != null) {
            save(page.proof(), file);
        }
        return pages.hasNext();
    }

    private void fetchNewest() {
        StatePager.Newest answer = pages.newest();
        TailVerifier.Result result = answer.result();
        LedgerId ledger = result.checkpoint().origin().ledgerId();
        proof = answer.proof();
        findings.restsOn(result.page().checkpoint());
        findings.restsOn(result.checkpoint());
        findings.reaches(ledger, result.at() - 1);
        ProvedRevision newest = result.newest();
        byte[] leaf = result.leaf();
        if (newest != null && leaf != null) {
            add(ledger, newest, newest.value() != null || isSalted(leaf));
        }
    }

    /**
     * Writes a page to the proof file. After the last page, it appends the late transactions and the cross-shard
     * snapshot. Older checkers reject those extra lines, so they are written only if the file would be invalid without
     * them.
     */
    private void save(StateProof page, Consumer<String> lines) {
        lines.accept(page.toJson());
        try {
            if (withoutCut != null && !needsCut) {
                withoutCut.add(page);
            }
        } catch (ProofException writtenAfterTheCut) {
            needsCut = true;
        }
        if (needsCut && !pages.hasNext()) {
            lateEvidence.forEach(lines);
            lines.accept("{\"cut\":\"" + cut + "\"}");
        }
    }
}
