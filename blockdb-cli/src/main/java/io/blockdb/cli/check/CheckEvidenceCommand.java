package io.blockdb.cli.check;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.evidence.Answer;
import io.blockdb.evidence.Claim;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceQuestion;
import io.blockdb.evidence.Verdict;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Demands;
import io.blockdb.proof.Endorsement;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/**
 * The {@code check-evidence} command, which verifies an evidence file offline without executing the verifier that the
 * file contains.
 */
@Command(
        name = "check-evidence",
        description = "Check an evidence file offline against a trusted public key.",
        footer = {
            "",
            "The verifier embedded in an evidence file could have been tampered with. This command executes no code",
            "from the file, and prints the records that it has checked. It also reports whether the enclosing HTML",
            "page matches a BlockDB release. For a cluster or a sharded database, --key requires the complete output",
            "of 'key'.",
            "",
            "Exit code 0: the file is valid. Exit code 1: the data or the page was modified, or the file was signed",
            "with other keys. Exit code 3: the file could not be read.",
            "",
            "Examples:",
            "  blockdb-cli check-evidence march.html --key blockdb.vkey",
            "  blockdb-cli check-evidence march.html --key blockdb.vkey --witnesses witnesses.txt --output csv"
        })
public final class CheckEvidenceCommand extends RecordsCommand {
    @Parameters(index = "0", paramLabel = "FILE", description = "The evidence file; - is standard input.")
    private String file;

    @Mixin
    private TrustedKeys keys;

    @Mixin
    private EndorsementPolicyOptions demanded;

    private List<KeptCheckpoint> kept = List.of();
    private List<Claim> required = List.of();
    private @Nullable UnaryOperator<EvidenceQuestion> expectedQuestion;

    public CheckEvidenceCommand() {}

    CheckEvidenceCommand(
            String file,
            TrustedKeys keys,
            EndorsementPolicyOptions demanded,
            List<KeptCheckpoint> kept,
            @Nullable UnaryOperator<EvidenceQuestion> expectedQuestion,
            List<Claim> required) {
        this.file = file;
        this.keys = keys;
        this.demanded = demanded;
        this.kept = kept;
        this.expectedQuestion = expectedQuestion;
        this.required = required;
    }

    @Override
    protected OutputFormat usualFormat() {
        return OutputFormat.TABLE;
    }

    @Override
    public Integer call() throws IOException {
        try (ProofInput input = new ProofInput(session(), file)) {
            return check(input, List.of());
        }
    }

    int check(ProofInput input, List<GrowthProof> proofs) throws IOException {
        OutputFormat format = format();
        RetiredKeys retired = new RetiredKeys(session(), keys, proofs);
        Demands demands = demanded.demands(session());
        EvidencePage.ParsedPage opened;
        Evidence evidence;
        List<String> compared = new ArrayList<>();
        Map<LedgerId, Long> covered = new HashMap<>();
        try {
            opened = input.evidence();
            evidence = EvidenceChecker.check(opened.data(), retired.keyring(), retired);
            for (Evidence.Part part :
                    demands.witnessed() || demands.stamped() ? evidence.parts() : List.<Evidence.Part>of()) {
                Checkpoint anchored = endorsed(part, demands);
                compared.addAll(EndorsementPolicyOptions.lines(demands.verify(anchored)));
                // Only witnesses show that the history was not rewritten: a time-stamping authority would stamp a fork
                // too.
                covered.put(anchored.origin().ledgerId(), demands.witnessed() ? anchored.treeSize() : 0);
            }
            for (KeptCheckpoint each : kept) {
                compared.add(each.compare(file, heads(evidence), retired.keyring()));
                covered.merge(
                        each.checkpoint().origin().ledgerId(), each.checkpoint().treeSize(), Math::max);
            }
            retired.noteOlderKeys(heads(evidence));
        } catch (MalformedException e) {
            throw ProofFile.unreadable(file, "an evidence file", e);
        } catch (ProofException e) {
            messages().line(messages().style().bad("✗") + " The evidence file is not valid");
            messages().line("  " + Text.printable(retired.explained(e).reason()));
            return ExitCode.NO;
        }
        if (expectedQuestion != null && !answers(evidence.answer(), expectedQuestion)) {
            return ExitCode.NO;
        }
        EvidenceRows rows = new EvidenceRows(evidence);
        Verdict verdict = Verdict.of(evidence, covered);
        verdict.unproved().forEach(out()::alsoUnproved);
        out().claims(verdict.claimsJson());
        if (!evidence.revisionsOfAnswer().isEmpty() || format != OutputFormat.TABLE) {
            try (Rows table = Rows.of(format, session(), rows.columns())) {
                rows.addTo(table);
            }
        }
        out().flush();
        if (!opened.page().equals(evidence.parts().get(0).beginning().page())) {
            messages().line(messages().style().bad("✗") + " The evidence file was changed after it was made");
            messages()
                    .line(
                            "  Its data is valid, and is printed here. But the page around the data is not the sealed one:");
            messages().line("  do not believe what it shows in a browser or on paper.");
            return ExitCode.NO;
        }
        print(verdict, rows, EvidencePage.isKnown(opened.page()), compared);
        return meetsRequirements(verdict) ? ExitCode.DONE : ExitCode.NO;
    }

    private void print(Verdict verdict, EvidenceRows rows, boolean knownPage, List<String> compared)
            throws IOException {
        List<String> lines = new ArrayList<>(rows.details());
        lines.add(knownPage ? "Page:      that of a release of BlockDB" : "Page:      not checked");
        lines.addAll(compared);
        lines.addAll(Disclosures.of(rows.evidence()));
        if (rows.evidence().unlinked()) {
            lines.add(RetiredKeys.advice() + ".");
        }
        lines.add(Verdict.LIMITS);
        String details = "\n\n  " + String.join("\n  ", lines);
        if (format() == OutputFormat.TABLE) {
            out().line(EvidenceRows.text(verdict, session().style()) + details);
            out().flush();
        } else {
            messages().line(EvidenceRows.text(verdict, messages().style()) + details);
        }
        if (!knownPage) {
            messages()
                    .warning(
                            "this release does not know the page around the data. A later release may"
                                    + " have made it, or somebody with the ledger's key: believe only the records that are printed here");
        }
    }

    private boolean meetsRequirements(Verdict verdict) {
        List<Claim> failed = required.stream()
                .filter(claim -> verdict.word(claim) != claim.best())
                .toList();
        for (Claim claim : failed) {
            messages()
                    .line(messages().style().bad("✗") + " --require: " + claim.title() + " must be " + claim.best()
                            + ", but is " + verdict.word(claim));
        }
        return failed.isEmpty();
    }

    private boolean answers(@Nullable Answer answer, UnaryOperator<EvidenceQuestion> expected) {
        if (answer == null) {
            // Find a query option that the user gave, for the error message. The query options are those that evidence
            // files accept and receipts reject, except --require.
            String option = spec().commandLine().getParseResult().matchedOptions().stream()
                    .map(OptionSpec::longestName)
                    .filter(name -> ProofKind.RECEIPT.refuses(name) && !name.equals("--require"))
                    .findFirst()
                    .orElse("a question");
            throw new UsageException(
                    option + " does not apply to " + file
                            + ", which is an evidence file with whole histories. Check it without a question, and read which records it has");
        }
        EvidenceQuestion question = expected.apply(answer.question());
        boolean same = answer.question().selectsAs(question);
        if (!same) {
            messages().line(messages().style().bad("✗") + " The evidence file answers another question");
            messages().line("  You ask:    " + QuestionOptions.written(question));
            messages().line("  It answers: " + QuestionOptions.written(answer.question()));
        }
        return same;
    }

    /** Returns the checkpoint of each ledger in an evidence file. */
    public static List<Checkpoint> heads(Evidence evidence) {
        return evidence.parts().stream().map(part -> part.beginning().head()).toList();
    }

    /**
     * Returns the largest anchored checkpoint in one ledger's part of an evidence file that has the required
     * cosignatures and time stamp. The checkpoint must also cover every block on which that part relies.
     *
     * @throws ProofException if there is no such checkpoint
     */
    private static Checkpoint endorsed(Evidence.Part part, Demands demands) throws ProofException {
        long newest = part.revisions().stream()
                .mapToLong(each -> (each.erasure() == null ? each.entry() : each.erasure()).height())
                .max()
                .orElse(0);
        // A query result also claims that there were no other writes, so the anchor must cover the table's Merkle root
        // that proves this. The anchor need not cover the signed entry counts (totals), which are usually newer than
        // every anchor. If it does not, the file is still valid, but its not-rewritten claim is rated open.
        Answer.Period period = part.period();
        if (period != null) {
            newest = Math.max(newest, Math.max(period.start() - 1, period.rootHeight()));
        }
        ProofException problem = new ProofException(
                ProofException.Step.CHECKPOINT,
                "no anchor in the file covers block " + newest + ": make the file again after anchors.interval");
        List<Checkpoint> largestFirst = part.anchors().stream()
                .map(Evidence.Anchor::checkpoint)
                .sorted(Comparator.comparingLong(Checkpoint::treeSize).reversed())
                .toList();
        for (Checkpoint anchored : largestFirst) {
            try {
                if (anchored.treeSize() > newest) {
                    Endorsement unused = demands.verify(anchored);
                    return anchored;
                }
            } catch (ProofException e) {
                problem = e;
            }
        }
        throw problem;
    }
}
