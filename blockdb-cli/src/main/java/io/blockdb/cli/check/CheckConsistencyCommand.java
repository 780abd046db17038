package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code check-consistency} command, which verifies offline that one checkpoint extends another. */
@Command(
        name = "check-consistency",
        description = "Check that a ledger extends an earlier checkpoint.",
        footer = {
            "",
            "Requires no database or network access. PROOF is the output of 'prove-consistency'. The newer checkpoint",
            "is read from PROOF, or from --checkpoint.",
            "",
            "Exit code 1: the check failed, and the reason is on standard error. Exit code 3: a file could not be",
            "read, so nothing was checked.",
            "",
            "Examples:",
            "  blockdb-cli prove-consistency --from monday.note > growth.json",
            "  blockdb-cli check-consistency monday.note growth.json --key \"$(cat blockdb.vkey)\""
        })
public final class CheckConsistencyCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.flag("valid", ""),
            Column.number("old_size", ""),
            Column.number("new_size", ""),
            Column.text("origin", ""),
            Column.text("reason", ""));

    private static final Pattern BETWEEN_PROOFS = Pattern.compile("(?<=\\]\\})(?=\\{\"old_size\")");

    @Parameters(index = "0", paramLabel = "OLDER", description = "The older checkpoint that you saved.")
    private String older;

    @Parameters(index = "1", paramLabel = "PROOF", description = "The proof; - reads standard input.")
    private String proofFile;

    @Option(
            names = "--checkpoint",
            paramLabel = "FILE",
            description = "The newer checkpoint, if the proof does not contain it.")
    private @Nullable String newerFile;

    @Mixin
    private TrustedKeys keys;

    public CheckConsistencyCommand() {}

    CheckConsistencyCommand(String older, String proofFile, @Nullable String newerFile, TrustedKeys keys) {
        this.older = older;
        this.proofFile = proofFile;
        this.newerFile = newerFile;
        this.keys = keys;
    }

    @Override
    public Integer call() throws IOException {
        try (ProofInput input = new ProofInput(session(), proofFile)) {
            return check(input, List.of());
        }
    }

    int check(ProofInput input, List<GrowthProof> proofs) throws IOException {
        OutputFormat format = format();
        RetiredKeys retired = new RetiredKeys(session(), keys, proofs);
        Checkpoint old = ProofFile.checkpoint(session(), older);
        GrowthProof proof = parse(input);
        Checkpoint newer;
        try {
            newer = newer(proof);
        } catch (MalformedException e) {
            throw ProofFile.unreadable(proofFile, "a consistency proof", e);
        }
        try {
            if (!old.origin().equals(newer.origin())) {
                throw new ProofException(
                        ProofException.Step.CONSISTENCY,
                        "the checkpoints belong to two ledgers, '" + old.origin() + "' and '" + newer.origin() + "'");
            }
            CheckpointVerifier trusted = retired.keyring().of(old.origin().ledgerId());
            if (old.treeSize() == newer.treeSize() && !old.root().equals(newer.root())) {
                throw new ProofException(ProofException.Step.CONSISTENCY, evidence(trusted, old, newer));
            }
            // Accept even a retired key's signature on the older checkpoint, because the proof links that checkpoint to
            // the newer, trusted one.
            trusted.withoutEnds().verify(old);
            trusted.verify(newer);
            proof.verify(old, newer);
            retired.noteOlderKeys(List.of(newer));
            return print(old, newer, retired, format);
        } catch (ProofException e) {
            return reportInvalid(retired.explained(e), format);
        }
    }

    static GrowthProof parse(ProofInput input) throws IOException {
        try {
            return GrowthProof.parse(input.json());
        } catch (MalformedException e) {
            throw ProofFile.unreadable(input.name(), "a consistency proof", e);
        }
    }

    /**
     * Parses all consistency proofs in a file. There are several if {@code prove-consistency} wrote one for each
     * checkpoint that a retired key has signed.
     */
    static List<GrowthProof> parseAll(ProofInput input) throws IOException {
        List<GrowthProof> proofs = new ArrayList<>();
        try {
            for (String json : BETWEEN_PROOFS.split(new String(input.json(), UTF_8), -1)) {
                proofs.add(GrowthProof.parse(json.getBytes(UTF_8)));
            }
        } catch (MalformedException e) {
            throw ProofFile.unreadable(input.name(), "a consistency proof", e);
        }
        return proofs;
    }

    private Checkpoint newer(GrowthProof proof) throws IOException, MalformedException {
        if (newerFile != null) {
            return ProofFile.checkpoint(session(), newerFile);
        }
        String note = proof.checkpoint();
        if (note == null) {
            throw new UsageException(
                    proofFile + " does not hold the newer checkpoint; use 'check OLDER PROOF --checkpoint NEWER'");
        }
        return Checkpoint.parse(note);
    }

    /**
     * Returns the error message for two checkpoints with the same size but different roots. The message names any
     * trusted key that has signed both.
     */
    static String evidence(CheckpointVerifier trusted, Checkpoint one, Checkpoint other) {
        List<String> equivocatingKeyIds =
                trusted.convicted(one, other).stream().map(VerifierKey::keyId).toList();
        return equivocatingKeyIds.isEmpty()
                ? "the two checkpoints have the same size but different roots; none of the given keys has signed both"
                : "EVIDENCE OF TAMPERING: key " + String.join(", ", equivocatingKeyIds)
                        + " has signed two different histories of " + CountFormat.format(one.treeSize(), "block")
                        + ". Keep both checkpoints";
    }

    private int print(Checkpoint old, Checkpoint newer, RetiredKeys retired, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(true, old.treeSize(), newer.treeSize(), old.origin().toString(), null);
            }
        } else {
            out().line(retired.verdict(
                    session().style(),
                    "The ledger of " + CountFormat.format(newer.treeSize(), "block")
                            + " grew out of the one of " + CountFormat.format(old.treeSize(), "block")
                            + ": no earlier block was changed"));
            out().line("  Not proved: what the blocks contain, and that others were shown the same ledger.");
        }
        return ExitCode.DONE;
    }

    private int reportInvalid(ProofException e, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(false, null, null, null, e.getMessage());
            }
        }
        out().flush();
        messages().line(messages().style().bad("✗") + " The proof does not show that the ledger grew out of " + older);
        messages().line("  " + Text.printable(e.step() + ": " + e.reason()));
        return ExitCode.NO;
    }
}
