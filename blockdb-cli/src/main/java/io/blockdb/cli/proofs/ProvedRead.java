package io.blockdb.cli.proofs;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.frame.CliSession;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.text.CountFormat;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code --proved}: fetches all pages of an answer from each ledger that has a part of it, and checks them. It trusts
 * the same keys as {@code --verified}, and remembers checkpoints in the same way.
 *
 * <p>Threading: one thread; used once.
 */
public final class ProvedRead {
    private final CliSession session;
    private final VerifiedRead trust;
    private final StateQuestion question;
    private final List<Long> heights;
    private final @Nullable Path file;
    private final StateRows rows;
    private List<ProvedState> ends = List.of();

    /**
     * @param heights of the answer, for each shard; empty for the present
     * @param file gets the evidence
     */
    ProvedRead(
            CliSession session, VerifiedRead trust, StateQuestion question, List<Long> heights, @Nullable Path file) {
        this.session = session;
        this.trust = trust;
        this.question = question;
        this.heights = heights;
        this.file = file;
        this.rows = new StateRows(question, session);
    }

    /** Lets a directory read what the proofs of a table lack, and shows the progress. */
    public static void prepare(CliSession session, Database db, TableName table) throws IOException {
        try (ProgressBar bar = new ProgressBar(session, "Proving")) {
            db.buildProofs(table, (done, total) -> {
                session.cancellation().check();
                bar.showWithTimeLeft(done, total, CountFormat.format(done, "entry"));
            });
        }
    }

    /** What was found. */
    public StateRows rows() {
        return rows;
    }

    /**
     * Hands each proved revision to a visitor. The file of the evidence gets its name only when the answer is whole.
     *
     * @return false if the ledger is not trusted; then an error was printed
     * @throws IOException also if the answer is not proved
     */
    public boolean run(StateRows.Visitor visitor) throws IOException {
        if (file == null) {
            return read(visitor, OutputStream.nullOutputStream());
        }
        if (Files.exists(file) && !Files.isRegularFile(file)) { // a device or a pipe
            try (OutputStream out = Files.newOutputStream(file)) {
                return read(visitor, out);
            }
        }
        Path part = file.resolveSibling(
                file.getFileName() + "." + ProcessHandle.current().pid() + ".part");
        try {
            try (FileOutputStream out = new FileOutputStream(part.toFile())) {
                if (!read(visitor, out)) {
                    return false;
                }
                out.getFD().sync();
            }
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            return true;
        } finally {
            Files.deleteIfExists(part);
        }
    }

    private boolean read(StateRows.Visitor visitor, OutputStream evidence) throws IOException {
        List<Integer> shards = trust.shardsOf(question);
        Map<VerifiedLedger, StateQuestion> asked = new LinkedHashMap<>();
        Map<LedgerId, StateQuestion> checked = new HashMap<>();
        for (int shard : shards) {
            VerifiedLedger ledger = trust.ledgerAt(shard);
            if (ledger == null) {
                return false;
            }
            long blocks = StateRows.blocks("--at", heights, question, shard, shards.size());
            asked.put(ledger, blocks < 0 ? question : question.at(blocks));
            checked.put(ledger.id(), blocks < 0 ? question.atLeast(ledger.seenBlocks()) : question.at(blocks));
        }
        StatePages pages = new StatePages(id -> checked.getOrDefault(id, question), trust.keyring());
        for (Map.Entry<VerifiedLedger, StateQuestion> each : asked.entrySet()) {
            VerifiedLedger ledger = each.getKey();
            if (!ledger.source().signing(db -> read(db, ledger, each.getValue(), pages, visitor, evidence))) {
                return false;
            }
        }
        try {
            ends = pages.finish();
        } catch (ProofException e) {
            throw notProved(e);
        }
        trust.remember();
        return true;
    }

    private boolean read(
            Database db,
            VerifiedLedger ledger,
            StateQuestion first,
            StatePages pages,
            StateRows.Visitor visitor,
            OutputStream evidence)
            throws IOException {
        prepare(session, db, question.table());
        String trusted = "";
        for (StateQuestion next = first; next != null; ) {
            session.cancellation().check();
            StateProof proof = db.proofs().prove(next);
            ProvedState page;
            try {
                if (!proof.receipt().checkpoint().equals(trusted) && !ledger.has(proof.receipt())) {
                    return false;
                }
                trusted = proof.receipt().checkpoint();
                page = pages.add(proof);
            } catch (ProofException e) {
                throw notProved(e);
            }
            evidence.write((proof.toJson() + "\n").getBytes(StandardCharsets.UTF_8));
            rows.add(page, visitor);
            next = page.nextQuestion().orElse(null);
        }
        return true;
    }

    private static IOException notProved(ProofException e) {
        return new IOException("the answer is not proved, so do not rely on any part of it: " + e.getMessage(), e);
    }

    /** Says on standard error what is proved, and what is not. */
    public void printSummary() throws IOException {
        session.out().flush();
        session.messages().line(session.messages().style().good("✓") + " " + rows.sentence(ends));
        session.messages().line("  " + rows.notProved(ends));
    }
}
