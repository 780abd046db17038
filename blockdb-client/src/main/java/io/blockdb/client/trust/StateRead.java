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
 * A proved read: the pages of a proof of state, and with shards the entries of the late transactions.
 *
 * <p>Threading: one thread at a time.
 */
public final class StateRead extends CheckedRead {
    private final StatePager pages;
    private final LateRows late;
    private final @Nullable Consumer<String> file;

    /** The bundles and receipts that follow the pages in the file. */
    private final List<String> lateEvidence = new ArrayList<>();

    private final AsOf cut;

    /** Checks the pages of the present as a checker would that is given no cut. Null if that does not matter. */
    private final @Nullable StatePages withoutCut;

    /** Whether the answer may have a tail. A file has only pages, which every checker reads. */
    private final boolean takesTail;

    private boolean needsCut;
    private @Nullable TailedProof proof;

    /**
     * Finds the moment of a read.
     *
     * @param now decides what has expired
     * @param file takes the lines of a file for {@code check-state}, each after it was checked; may be null
     * @throws IllegalArgumentException if the question names blocks or a page, and the moment is not the present
     */
    public StateRead(
            TrustedDatabase trusted, StateQuestion question, AsOf asked, Instant now, @Nullable Consumer<String> file) {
        this(trusted, question, asked, now, file, false);
    }

    /** @param aged as for {@link StatePager} */
    StateRead(
            TrustedDatabase trusted,
            StateQuestion question,
            AsOf asked,
            Instant now,
            @Nullable Consumer<String> file,
            boolean aged) {
        super(trusted, question, asked.expiryTime(now));
        this.file = file;
        this.late = new LateRows(question);
        boolean fixed = question.at().isPresent() || question.cursor() != null;
        if (fixed && !asked.equals(AsOf.NOW)) {
            throw new IllegalArgumentException("the question names its blocks or its page, so it takes no AsOf");
        }
        if (!fixed && !aged && asked.equals(AsOf.NOW)) {
            trusted.learnBlocksOfParts();
        }
        findings.demandTimes();
        ReadMoment moment = new ReadMoment(trusted, question, asked, findings, !fixed);
        if (moment.lacksLateTransactions()) {
            throw UnprovedException.of(
                    "the server cannot name the transactions that end after this cut: upgrade the server", "", null);
        }
        moment.late().forEach(this::fetchLate);
        this.pages = new StatePager(trusted, question, moment.heights(), aged);
        this.takesTail = question.kind() == StateQuestion.Kind.KEY
                && !fixed
                && moment.heights().isEmpty()
                && file == null;
        this.cut = new AsOf(List.copyOf(moment.heights().values()), null);
        this.needsCut = !lateEvidence.isEmpty();
        this.withoutCut =
                file != null && asked.equals(AsOf.NOW) && !moment.heights().isEmpty()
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
        if (takesTail) {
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

    /** Older checkers refuse a file that names its cut, so it does that only if it must. */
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
