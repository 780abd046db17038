package io.blockdb.cli.check;

import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.evidence.Claim;
import io.blockdb.evidence.EvidenceQuestion;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Demands;
import io.blockdb.proof.Endorsement;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.ProofException;
import io.blockdb.service.ReadPoint;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Encoding;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code check}: recognises a proof, and hands it to the command for its kind. */
@Command(
        name = "check",
        description = "Check a receipt, an evidence file or another proof, offline.",
        customSynopsis = "blockdb-cli check [OPTIONS] --key VKEY [OLDER] FILE",
        footer = {
            "",
            "Needs no database and no network. It recognises the file, and says what the file proves and what it",
            "does not. An option that does not apply to the file is refused.",
            "",
            "  receipt            --value, --digest-of, --checkpoint, --consistency, --witnesses, --stamp-ca",
            "  bundle             --witnesses, --stamp-ca",
            "  evidence file      --require, --checkpoint, --consistency, --witnesses, --stamp-ca",
            "                     and its question, as for 'evidence': --from and --to are moments, --get is KEY",
            "  checkpoint         --witnesses, --stamp-ca",
            "  consistency proof  --checkpoint, or OLDER",
            "  proof of state     the question: --table with --get, --history, --prefix, or --from and --to; --at, --at-least",
            "  export             no further options",
            "",
            "With the output of 'key list' as --key, a retired key counts only up to its end. What it has signed is",
            "fully proved only with --consistency, which then applies to every file.",
            "",
            "--table alone asks for all of its keys. Without a question, it prints one that the proof of state",
            "answers. A proof does not contain an absent key or the bounds of a range, so you must name those.",
            "",
            "An evidence file gets four claims, each proved, signed or open. Filters without a table, a key or a",
            "moment apply to the file's own table and period.",
            "",
            "Exit code 0: the file is valid. 1: it is not valid, answers another question, or fails --require.",
            "3: it cannot be read, so nothing was checked.",
            "",
            "Examples:",
            "  blockdb-cli check invoice-17.json --key blockdb.vkey",
            "  blockdb-cli check march.html --key blockdb.vkey --output csv",
            "  blockdb-cli check late.html --key blockdb.vkey --table payments --from 2026-03-31",
            "  blockdb-cli check march.jsonl --key blockdb.vkey --table payments --prefix 2026-03/",
            "  blockdb-cli check growth.json --key blockdb.vkey --checkpoint monday.note"
        })
public final class CheckCommand extends RecordsCommand {
    @Parameters(
            arity = "1..2",
            paramLabel = "FILE",
            hideParamSyntax = true,
            description =
                    "The proof; - reads standard input. For a consistency proof, you may name the checkpoint that you"
                            + " kept first, as OLDER.")
    private List<String> files = List.of();

    @Mixin
    private TrustedKeys keys;

    @Mixin
    private EndorsementPolicyOptions demanded;

    @Mixin
    private StateQuestionOptions asked;

    @Mixin
    private TableOption table;

    @Mixin
    private QuestionOptions filters;

    @Option(names = "--value", paramLabel = "FILE", description = CheckReceiptCommand.VALUE_HELP)
    private @Nullable String value;

    @Mixin
    private DigestOption document;

    @Option(
            names = "--checkpoint",
            paramLabel = "FILE",
            description =
                    "A checkpoint that you kept; for an evidence file, one for each shard. With OLDER: the newer checkpoint, if the proof lacks it.")
    private List<String> checkpoints = List.of();

    @Option(
            names = "--require",
            paramLabel = "CLAIM",
            split = ",",
            description =
                    "End with 1 unless these claims of an evidence file have their best word: genuine, complete, recorded, not-rewritten.")
    private List<String> required = List.of();

    @Option(
            names = "--consistency",
            paramLabel = "FILE",
            description = "The output of 'prove-consistency' that links the file to --checkpoint, or to the end of a"
                    + " retired key. Can be given several times.")
    private List<String> consistency = List.of();

    @Override
    public Integer call() throws IOException {
        String file = files.get(files.size() - 1);
        try (ProofInput input = new ProofInput(session(), file)) {
            ProofKind kind = ProofKind.of(input);
            refuseOtherOptions(kind, input.name());
            List<GrowthProof> proofs = proofs();
            return switch (kind) {
                case RECEIPT, BUNDLE ->
                    delegate(new CheckReceiptCommand(
                                    file,
                                    keys,
                                    demanded,
                                    value,
                                    document.read(),
                                    kept(proofs).stream().findFirst().orElse(null)))
                            .check(input, proofs);
                case EVIDENCE ->
                    delegate(new CheckEvidenceCommand(file, keys, demanded, kept(proofs), question(), required()))
                            .check(input, proofs);
                case EXPORT -> delegate(new CheckExportCommand(file, keys)).check(input, proofs);
                case STATE ->
                    delegate(new CheckStateCommand(file, keys, table, asked))
                            .check(input, proofs, !table.given() && !asked.namesKeys());
                case CONSISTENCY -> checkConsistency(file, input, proofs);
                case CHECKPOINT -> checkCheckpoint(input.checkpoint(), proofs);
            };
        }
    }

    /** Gives the question that an evidence file must answer, from the one that it has. Null if the command line asks none. */
    private @Nullable UnaryOperator<EvidenceQuestion> question() {
        if (!table.given() && !asked.namesKeys() && text("--at") == null) {
            return filters.given() ? filters::appliedTo : null;
        }
        EvidenceQuestion whole = wholeQuestion();
        return answered -> whole;
    }

    private EvidenceQuestion wholeQuestion() {
        String key = text("--get");
        String prefix = text("--prefix");
        if (key != null && prefix != null) {
            throw new UsageException("--get cannot be combined with --prefix");
        }
        Encoding encoding = spec().commandLine().getParseResult().matchedOptionValue("--key-encoding", Encoding.TEXT);
        byte[] bytes =
                key != null ? encoding.decode("--get", key) : encoding.decode("--prefix", prefix == null ? "" : prefix);
        try {
            return filters.question(
                    new EvidenceSelection(table.toRead(), key != null, bytes),
                    moment("--from"),
                    moment("--to"),
                    moment("--at"),
                    Map.of());
        } catch (IllegalArgumentException | TypeConversionException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /** These options are declared for a proof of state, where they mean something else. */
    private @Nullable String text(String option) {
        return spec().commandLine().getParseResult().matchedOptionValue(option, null);
    }

    private @Nullable ReadPoint moment(String option) {
        String text = text(option);
        AtOption at = text == null ? null : new AtOption.Converter().convert(text);
        if (at != null && at.source() != null) {
            throw new UsageException(
                    option + ": only the database knows a source's time. Give the height of the block");
        }
        return at == null ? null : AtOption.asOf(at).point();
    }

    private List<GrowthProof> proofs() throws IOException {
        if (!consistency.isEmpty() && checkpoints.isEmpty() && !keys.isList()) {
            throw new UsageException(
                    "--consistency needs --checkpoint, the checkpoint that you kept, or a key list as --key");
        }
        List<GrowthProof> proofs = new ArrayList<>();
        for (String name : consistency) {
            try (ProofInput input = new ProofInput(session(), name)) {
                proofs.addAll(CheckConsistencyCommand.parseAll(input));
            }
        }
        return proofs;
    }

    private List<KeptCheckpoint> kept(List<GrowthProof> proofs) throws IOException {
        List<KeptCheckpoint> kept = new ArrayList<>();
        for (String name : checkpoints) {
            kept.add(new KeptCheckpoint(name, ProofFile.checkpoint(session(), name), proofs));
        }
        return kept;
    }

    private List<Claim> required() {
        return required.stream().map(CheckCommand::claim).distinct().toList();
    }

    private static Claim claim(String name) {
        try {
            return Claim.valueOf(name.replace('-', '_').toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new UsageException("--require takes genuine, complete, recorded and not-rewritten, not '"
                    + Text.printable(name) + "'");
        }
    }

    private void refuseOtherOptions(ProofKind kind, String name) {
        if (files.size() > 1 && kind != ProofKind.CONSISTENCY) {
            throw new UsageException(name + " is " + kind + ": check one file at a time");
        }
        if (checkpoints.size() > 1 && kind != ProofKind.EVIDENCE) {
            throw new UsageException(name + " is " + kind + ": give --checkpoint only once");
        }
        for (OptionSpec option : spec().commandLine().getParseResult().matchedOptions()) {
            boolean endsKey = option.longestName().equals("--consistency") && keys.isList();
            if (kind.refuses(option.longestName()) && !endsKey) {
                throw new UsageException(option.longestName() + " does not apply to " + name + ", which is " + kind
                        + ". Nothing was checked; see 'blockdb-cli check --help'");
            }
        }
    }

    private int checkConsistency(String file, ProofInput input, List<GrowthProof> proofs) throws IOException {
        String checkpoint = checkpoints.isEmpty() ? null : checkpoints.get(0);
        String older = files.size() > 1 ? files.get(0) : checkpoint;
        if (older == null) {
            ConsistencyProof claim = CheckConsistencyCommand.parse(input).proof();
            throw new UsageException(input.name() + " is a consistency proof. It answers whether a ledger of "
                    + CountFormat.format(claim.newSize(), "block") + " grew out of one of "
                    + CountFormat.format(claim.oldSize(), "block")
                    + ". Nothing was checked: name the older checkpoint with --checkpoint");
        }
        return delegate(new CheckConsistencyCommand(older, file, files.size() > 1 ? checkpoint : null, keys))
                .check(input, proofs);
    }

    private int checkCheckpoint(Checkpoint signed, List<GrowthProof> proofs) throws IOException {
        OutputFormat format = format(SENTENCE, OutputFormat.TABLE);
        Demands demands = demanded.demands(session());
        RetiredKeys retired = new RetiredKeys(session(), keys, proofs);
        Endorsement endorsement;
        try {
            retired.keyring().of(signed.origin().ledgerId()).verify(signed);
            endorsement = demands.verify(signed);
            retired.noteOlderKeys(List.of(signed));
        } catch (ProofException e) {
            return ProofFile.invalid(session(), "checkpoint", retired.explained(e), format);
        }
        if (format == OutputFormat.JSON) {
            List<Column> columns =
                    List.of(Column.flag("valid", ""), Column.text("origin", ""), Column.number("tree_size", ""));
            try (Rows rows = Rows.object(out(), columns, false)) {
                rows.add(true, signed.origin().toString(), signed.treeSize());
            }
        } else {
            out().line(retired.verdict(
                    session().style(),
                    "The checkpoint is valid: it signs a ledger of " + CountFormat.format(signed.treeSize(), "block")));
            out().line("  Ledger:    " + signed.origin());
            EndorsementPolicyOptions.text(endorsement, out());
            out().line("  Not proved: what these blocks contain, and that they continue an older checkpoint.");
        }
        return ExitCode.DONE;
    }
}
