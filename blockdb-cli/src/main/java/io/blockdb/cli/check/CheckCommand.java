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

/** The {@code check} command, which detects the kind of a proof file and delegates to the command for that kind. */
@Command(
        name = "check",
        description = "Check a receipt, evidence file or other proof offline.",
        customSynopsis = "blockdb-cli check [OPTIONS] --key VKEY [OLDER] FILE",
        footer = {
            "",
            "Requires no database or network access. Detects the file type, and reports what the file does and does",
            "not prove. Options that do not apply to the file type are rejected. The options for each type are:",
            "",
            "  receipt            --value, --digest-of, --checkpoint, --consistency, --witnesses, --stamp-ca",
            "  bundle             --witnesses, --stamp-ca",
            "  evidence file      --require, --checkpoint, --consistency, --witnesses, --stamp-ca",
            "                     and the query options of 'evidence' (--from and --to are points in time,",
            "                     --get is KEY)",
            "  checkpoint         --witnesses, --stamp-ca",
            "  consistency proof  --checkpoint, or OLDER",
            "  state proof        --table with --get, --history, --prefix, or --from and --to; --at, --at-least",
            "  export             no further options",
            "",
            "If --key is the output of 'key list', a retired key is trusted only up to the block recorded there. Any",
            "file signed by a retired key then requires --consistency to be fully proved.",
            "",
            "For a state proof, the options specify the query that the proof must answer; --table alone means all",
            "keys of the table. If you specify no query, the command prints a query that the proof answers. Absent",
            "keys and range bounds are not stored in the proof, so you must specify them.",
            "",
            "For an evidence file, the verdict rates four claims as proved, signed or open. If you specify filters",
            "but no table, key or point in time, the table and period recorded in the file are used.",
            "",
            "Exit code 0: the file is valid. Exit code 1: the file is invalid, answers a different query, or does not",
            "satisfy --require. Exit code 3: the file could not be read and was not checked.",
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
            description = "The proof file, or - for standard input. A consistency proof can be preceded by your saved"
                    + " checkpoint (OLDER).")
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
            description = "A checkpoint that you saved earlier; for an evidence file, one per shard. With OLDER: the"
                    + " newer checkpoint, if the proof does not include it.")
    private List<String> checkpoints = List.of();

    @Option(
            names = "--require",
            paramLabel = "CLAIM",
            split = ",",
            description = "Exit with code 1 unless these claims of an evidence file have the highest rating: genuine,"
                    + " complete, not-rewritten (proved) or recorded (signed).")
    private List<String> required = List.of();

    @Option(
            names = "--consistency",
            paramLabel = "FILE",
            description = "A proof from 'prove-consistency' that links the file to --checkpoint, or to the last valid"
                    + " block of a retired key. Can be repeated.")
    private List<String> consistency = List.of();

    @Override
    public Integer call() throws IOException {
        String file = files.get(files.size() - 1);
        try (ProofInput input = new ProofInput(session(), file)) {
            ProofKind kind = ProofKind.of(input);
            rejectInapplicableOptions(kind, input.name());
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

    /**
     * Returns a function that maps the query stored in an evidence file to the query that the user expects, or null if
     * the command line specifies no query. With filters alone, the file's table and period are kept.
     */
    private @Nullable UnaryOperator<EvidenceQuestion> question() {
        if (!table.given() && !asked.namesKeys() && rawOption("--at") == null) {
            return filters.given() ? filters::appliedTo : null;
        }
        EvidenceQuestion whole = wholeQuestion();
        return storedQuestion -> whole;
    }

    private EvidenceQuestion wholeQuestion() {
        String key = rawOption("--get");
        String prefix = rawOption("--prefix");
        if (key != null && prefix != null) {
            throw new UsageException("--get cannot be combined with --prefix");
        }
        Encoding encoding = spec().commandLine().getParseResult().matchedOptionValue("--key-encoding", Encoding.TEXT);
        byte[] bytes =
                key != null ? encoding.decode("--get", key) : encoding.decode("--prefix", prefix == null ? "" : prefix);
        try {
            return filters.question(
                    new EvidenceSelection(table.toRead(), key != null, bytes),
                    pointInTime("--from"),
                    pointInTime("--to"),
                    pointInTime("--at"),
                    Map.of());
        } catch (IllegalArgumentException | TypeConversionException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the unparsed value of an option, or null if it is absent. Options such as {@code --from} are declared for
     * state proofs, and must be interpreted differently for an evidence file.
     */
    private @Nullable String rawOption(String option) {
        return spec().commandLine().getParseResult().matchedOptionValue(option, null);
    }

    private @Nullable ReadPoint pointInTime(String option) {
        String text = rawOption(option);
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

    private void rejectInapplicableOptions(ProofKind kind, String name) {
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
