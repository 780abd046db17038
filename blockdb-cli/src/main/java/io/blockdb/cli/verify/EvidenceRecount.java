package io.blockdb.cli.verify;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.check.LedgerRoots;
import io.blockdb.cli.check.ProofInput;
import io.blockdb.cli.options.CliSession;
import io.blockdb.db.RootClaim;
import io.blockdb.db.VerifyReport;
import io.blockdb.evidence.Answer;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Compares the counts in an evidence file with the ledgers. An offline checker must believe their signers. */
record EvidenceRecount(String file, Answer answer) {
    /** Reads a file that has a count for each ledger. */
    static EvidenceRecount read(CliSession session, String file) throws IOException {
        try (ProofInput input = new ProofInput(session, file)) {
            Answer answer =
                    EvidenceChecker.checkWithOwnKeys(input.evidence().data()).answer();
            if (answer == null || answer.periods().stream().anyMatch(period -> period.count() == null)) {
                throw new UsageException(
                        "--evidence: " + file
                                + " has no count. Only the evidence of a period has one, unless it was made --without-completeness");
            }
            return new EvidenceRecount(file, answer);
        } catch (MalformedException | ProofException e) {
            throw new IOException(
                    "--evidence: " + file + " is no valid evidence file, so nothing was verified: " + e.getMessage(),
                    e);
        }
    }

    /** The file's checkpoints. Counting says nothing about the file unless the ledgers continue them. */
    List<RootClaim> claims(List<VerifierKey> keys) {
        return answer.parts().stream()
                .map(part -> new RootClaim(file, part.beginning().head(), keys))
                .toList();
    }

    /** The report of a sound ledger, with a failure for each false count. */
    VerifyReport addTo(VerifyReport report, LedgerRoots ledgers) throws IOException {
        List<VerifyReport.Failure> failures = new ArrayList<>();
        TableName table = answer.question().table();
        if (ledgers.ledgers().size() != answer.parts().size()) {
            failures.add(new VerifyReport.Failure(
                    file,
                    0,
                    -1,
                    "the database has " + ledgers.ledgers().size() + " shards, but the file has "
                            + answer.parts().size()));
        }
        for (Evidence.Part part : answer.parts()) {
            Answer.Period period = Objects.requireNonNull(part.period());
            LedgerId ledger = part.beginning().head().origin().ledgerId();
            long signed = Objects.requireNonNull(period.count()).writes();
            long found = ledgers.count(ledger, table, period.start(), period.end());
            if (found != signed) {
                failures.add(new VerifyReport.Failure(
                        file,
                        0,
                        -1,
                        "the count is false: table '" + table + "' has " + CountFormat.format(found, "write")
                                + " in blocks " + period.start() + " to " + (period.end() - 1) + " of ledger " + ledger
                                + ", but the signers have counted " + signed
                                + ". Keep the file: the receipts of these writes contradict it"));
            }
        }
        List<String> notes = new ArrayList<>(report.notes());
        if (failures.isEmpty()) {
            notes.add("the writes were counted again, and the count in " + file + " is true");
        }
        return new VerifyReport(
                report.blocks(),
                report.entries(),
                report.bytes(),
                report.micros(),
                report.direct(),
                failures,
                0,
                notes);
    }
}
