package io.blockdb.cli.check;

import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.evidence.Answer;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceQuestion;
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
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/** {@code check-evidence}: checks an evidence file offline, without running anything of it. */
@Command(
        name = "check-evidence",
        description = "Check an evidence file offline, with a key from elsewhere.",
        footer = {
            "",
            "A file can lie about its own check. This command runs nothing of the file, and prints the checked",
            "records itself. It also says whether the page around the data is the one that this release writes.",
            "Exit code 0: the file is valid. Exit code 1: its data or its page was changed, or others have signed",
            "it. Exit code 3: it cannot be read. With a cluster or shards, --key needs all that 'key' prints.",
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

    private @Nullable KeptCheckpoint kept;
    private @Nullable EvidenceQuestion asked;

    public CheckEvidenceCommand() {}

    CheckEvidenceCommand(
            String file,
            TrustedKeys keys,
            EndorsementPolicyOptions demanded,
            @Nullable KeptCheckpoint kept,
            @Nullable EvidenceQuestion asked) {
        this.file = file;
        this.keys = keys;
        this.demanded = demanded;
        this.kept = kept;
        this.asked = asked;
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
        List<String> history;
        List<Endorsement> endorsements = new ArrayList<>();
        try {
            opened = input.evidence();
            evidence = EvidenceChecker.check(opened.data(), retired.keyring());
            for (Evidence.Part part :
                    demands.witnessed() || demands.stamped() ? evidence.parts() : List.<Evidence.Part>of()) {
                endorsements.add(endorsement(part, demands));
            }
            history = kept == null
                    ? List.of(
                            "Not proved: that the past was not rewritten. For that, give 'check' a --checkpoint that you kept.")
                    : kept.compare(file, heads(evidence), retired.keyring());
            retired.noteOlderKeys(heads(evidence));
        } catch (MalformedException e) {
            throw ProofFile.unreadable(file, "an evidence file", e);
        } catch (ProofException e) {
            messages().line(messages().style().bad("✗") + " The evidence file is not valid");
            messages().line("  " + Text.printable(retired.explained(e).reason()));
            return ExitCode.NO;
        }
        if (asked != null && !answers(evidence.answer(), asked)) {
            return ExitCode.NO;
        }
        EvidenceRows rows = new EvidenceRows(evidence);
        rows.unproved().forEach(out()::alsoUnproved);
        if (!evidence.revisions().isEmpty() || format != OutputFormat.TABLE) {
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
        boolean ours = opened.page().equals(EvidencePage.current().hash());
        List<String> lines = new ArrayList<>(rows.details());
        lines.add(ours ? "Page:      the one that this release writes" : "Page:      not checked");
        endorsements.forEach(found -> lines.addAll(EndorsementPolicyOptions.lines(found)));
        lines.addAll(history);
        Stream.ofNullable(evidence.answer())
                .flatMap(answer -> answer.notProved().stream())
                .forEach(text -> lines.add("Not proved: " + text));
        if (evidence.parts().stream().anyMatch(part -> !part.names().isEmpty())) {
            lines.add("Not proved: the names of the authors. Their ids are verified, and --output csv has them.");
        }
        lines.add("Not proved: what was written after the file was made.");
        boolean whole = out().unproved().isEmpty();
        String verdict =
                (retired.areProved() ? "The evidence is valid" : retired.doubt() + "\n  The file agrees with it")
                        + rows.exception() + ": " + rows.contents() + "\n  "
                        + String.join("\n  ", lines);
        if (format == OutputFormat.TABLE) {
            out().line((whole ? session().style().good("✓") + " " : "") + verdict);
            out().flush();
        } else {
            messages().line((whole ? messages().style().good("✓") + " " : "") + verdict);
        }
        if (!ours) {
            messages()
                    .warning(
                            "the page around the data is not the one that this release writes. Another release may"
                                    + " have made it, or somebody with the ledger's key: believe only the records that are printed here");
        }
        return ExitCode.DONE;
    }

    private boolean answers(@Nullable Answer answer, EvidenceQuestion question) {
        if (answer == null) {
            // All other options of an evidence file apply to a receipt too.
            String option = spec().commandLine().getParseResult().matchedOptions().stream()
                    .map(OptionSpec::longestName)
                    .filter(ProofKind.RECEIPT::refuses)
                    .findFirst()
                    .orElse("a question");
            throw new UsageException(
                    option + " does not apply to " + file
                            + ", which is an evidence file with whole histories. Check it without a question, and read which records it has");
        }
        boolean same = answer.question().selectsAs(question);
        if (!same) {
            messages().line(messages().style().bad("✗") + " The evidence file answers another question");
            messages().line("  You ask:    " + QuestionOptions.written(question));
            messages().line("  It answers: " + QuestionOptions.written(answer.question()));
        }
        return same;
    }

    /** The checkpoint of each ledger in the file. */
    public static List<Checkpoint> heads(Evidence evidence) {
        return evidence.parts().stream().map(part -> part.beginning().head()).toList();
    }

    /** An anchored checkpoint must cover all that the part shows, and meet the demands. */
    private static Endorsement endorsement(Evidence.Part part, Demands demands) throws ProofException {
        long newest = part.revisions().stream()
                .mapToLong(each -> (each.erasure() == null ? each.entry() : each.erasure()).height())
                .max()
                .orElse(0);
        // An answer also says that there was no other write. An anchor from before its second root does not vouch for
        // that.
        Answer.Period period = part.period();
        if (period != null) {
            newest = Math.max(
                    newest,
                    period.roots() == null ? period.start() - 1 : period.roots().height());
        }
        ProofException problem = new ProofException(
                ProofException.Step.CHECKPOINT,
                "no anchor in the file covers block " + newest + ": make the file again after anchors.interval");
        for (Evidence.Anchor anchor : part.anchors()) {
            try {
                if (anchor.checkpoint().treeSize() > newest) {
                    return demands.verify(anchor.checkpoint());
                }
            } catch (ProofException e) {
                problem = e;
            }
        }
        throw problem;
    }
}
