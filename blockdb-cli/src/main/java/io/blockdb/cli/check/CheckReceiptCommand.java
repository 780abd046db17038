package io.blockdb.cli.check;

import io.blockdb.base.Author;
import io.blockdb.base.Utf8;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.TableRows;
import io.blockdb.client.FileDigest;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Demands;
import io.blockdb.proof.Endorsement;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code check-receipt} command, which verifies a receipt or a transaction's bundle offline, using only public
 * keys.
 */
@Command(
        name = "check-receipt",
        description = "Check a receipt offline against the public key.",
        footer = {
            "",
            "Requires no database or network access. Prints what the receipt (an inclusion proof) proves. FILE can",
            "also be a bundle from 'tx receipt'. --key can contain the keys of several ledgers; --threshold applies",
            "to each ledger separately.",
            "",
            "A receipt does not prove that there is no newer entry, that another key is absent, that a list is",
            "complete, that a write-once key was written only once, that the writer's clock was correct, or that the",
            "entry has not since expired or been erased.",
            "",
            "Exit code 1: the receipt is invalid, and the failed step is on standard error. Exit code 3: a file could",
            "not be read, so nothing was checked.",
            "",
            "Examples:",
            "  blockdb-cli check-receipt invoice-17.json --key \"$(cat blockdb.vkey)\"",
            "  blockdb-cli check-receipt r.json --key A,A_RETIRED --key B --key C --threshold 2",
            "  blockdb-cli check-receipt r.json --key \"$KEY\" --witnesses policy.txt --stamp-ca tsa.pem",
            "  blockdb-cli check-receipt r.json --key \"$KEY\" --value invoice-17.pdf"
        })
public final class CheckReceiptCommand extends SentenceCommand {
    static final String VALUE_HELP =
            "Check this file byte for byte as the value. Use it if the receipt omits the value.";

    /** The maximum number of characters of a text value that the report prints. */
    private static final int SHOWN_CHARACTERS = 1000;

    private static final int SHOWN_BINARY_BYTES = 32;

    private static final List<Column> COLUMNS = List.of(
            Column.flag("valid", ""),
            Column.text("kind", ""),
            Column.text("table", ""),
            Column.bytes("key", ""),
            Column.flag("value_proved", ""),
            Column.text("author", ""),
            Column.time("timestamp", ""),
            Column.time("expires_at", ""),
            Column.number("sequence_number", ""),
            Column.number("height", ""),
            Column.number("tree_size", ""),
            Column.text("origin", ""),
            Column.flag("joined_to_next", ""),
            Column.bytes("value", ""));

    @Parameters(index = "0", paramLabel = "FILE", description = "The receipt; - reads standard input.")
    private String file;

    @Mixin
    private TrustedKeys keys;

    @Mixin
    private EndorsementPolicyOptions demanded;

    @Option(names = "--value", paramLabel = "FILE", description = VALUE_HELP)
    private @Nullable String valueFile;

    @Option(
            names = "--checkpoint",
            paramLabel = "FILE",
            description = "A checkpoint that you already trust. If the receipt's checkpoint has the same size, it must"
                    + " have the same root.")
    private @Nullable String checkpointFile;

    /**
     * The checkpoint of {@code check --checkpoint}, or null. The receipt passes only if it is proved consistent with
     * this checkpoint. In contrast, {@link #checkpointFile} only causes a note if the sizes differ.
     */
    private @Nullable KeptCheckpoint kept;

    /** The file digest of {@code check --digest-of}, which the entry's value must match; null without that option. */
    private @Nullable FileDigest digest;

    public CheckReceiptCommand() {}

    CheckReceiptCommand(
            String file,
            TrustedKeys keys,
            EndorsementPolicyOptions demanded,
            @Nullable String valueFile,
            @Nullable FileDigest digest,
            @Nullable KeptCheckpoint kept) {
        this.file = file;
        this.keys = keys;
        this.demanded = demanded;
        this.valueFile = valueFile;
        this.digest = digest;
        this.kept = kept;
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
        Keyring keyring = retired.keyring();
        Demands demands = demanded.demands(session());
        byte[] json = input.json();
        byte[] value = valueFile == null ? null : ProofFile.read(session(), valueFile);
        try {
            if (Bundle.isBundle(json)) {
                return checkBundle(Bundle.parse(json), retired, demands, format);
            }
            Receipt receipt = Receipt.parse(json);
            Checkpoint signed = Checkpoint.parse(receipt.checkpoint());
            Checkpoint remembered = checkpointFile == null ? null : ProofFile.checkpoint(session(), checkpointFile);
            CheckpointVerifier trusted = keyring.of(signed.origin().ledgerId());
            if (remembered != null) {
                rejectEquivocation(remembered, signed, trusted);
            }
            ProvedEntry proved = ReceiptVerifier.verify(withValue(receipt, value), trusted);
            compareFile(proved);
            Endorsement endorsement = demands.verify(proved.checkpoint());
            List<String> history =
                    kept == null ? List.of() : List.of(kept.compare(file, List.of(proved.checkpoint()), keyring));
            String note = remembered == null ? null : compare(remembered, proved.checkpoint(), trusted);
            print(proved, retired, endorsement, history, format, note);
            retired.noteOlderKeys(List.of(proved.checkpoint()));
            return ExitCode.DONE;
        } catch (MalformedException e) {
            throw ProofFile.unreadable(file, "a receipt", e);
        } catch (ProofException e) {
            return ProofFile.invalid(session(), "receipt", retired.explained(e), format);
        }
    }

    private void compareFile(ProvedEntry proved) throws IOException, ProofException {
        if (digest != null && !proved.deletion() && proved.value() == null) {
            throw new IOException(
                    "--digest-of cannot be compared: the receipt does not contain the value. Get one that does");
        }
        if (digest != null && (proved.deletion() || !digest.matches(proved.value()))) {
            throw new ProofException(ProofException.Step.VALUE, DigestOption.sentence(digest, false));
        }
    }

    private int checkBundle(Bundle bundle, RetiredKeys retired, Demands demands, OutputFormat format)
            throws IOException, MalformedException, ProofException {
        if (valueFile != null || digest != null || checkpointFile != null || kept != null) {
            throw new UsageException("--value and --checkpoint are for the receipt of one entry, and " + file
                    + " is the bundle of a transaction");
        }
        // Parse the checkpoints first, so that a malformed one is reported as unreadable rather than as invalid.
        for (Bundle.Part part : bundle.parts()) {
            Checkpoint unused = Checkpoint.parse(part.outcome().checkpoint());
        }
        ProvedTransaction proved = BundleVerifier.verify(bundle, retired.keyring());
        List<Endorsement> endorsements = new ArrayList<>();
        for (ProvedTransaction.Part part : proved.parts()) {
            endorsements.add(demands.verify(part.outcome().checkpoint()));
        }
        if (format == OutputFormat.JSON) {
            out().line(BundleReport.json(proved, out().unproved()));
        } else {
            out().line(retired.verdict(
                    session().style(), "The receipt is valid: all of this transaction has happened"));
            BundleReport.text(proved, endorsements, out());
        }
        retired.noteOlderKeys(
                proved.parts().stream().map(part -> part.outcome().checkpoint()).toList());
        return ExitCode.DONE;
    }

    /**
     * Returns the receipt with the value of {@code --value} filled in, or unchanged if {@code value} is null. Throws if
     * the receipt already contains a different value.
     */
    private static Receipt withValue(Receipt receipt, byte @Nullable [] value) throws IOException, ProofException {
        byte[] own = receipt.value();
        if (value == null) {
            return receipt;
        }
        if (own != null) {
            if (!Arrays.equals(own, value)) {
                throw new ProofException(ProofException.Step.VALUE, "--value is not the value in the receipt");
            }
            return receipt;
        }
        byte[] salt = {};
        try {
            EntryLeaf entry = EntryLeaf.parse(receipt.entry(), 0, receipt.entry().length);
            if (entry.kind() == EntryLeaf.KIND_DELETE) {
                throw new ProofException(ProofException.Step.VALUE, "a deletion has no value to compare --value with");
            }
            if (entry.saltLength() > 0) {
                throw new IOException("--value cannot be compared: the value was written with a salt, which the"
                        + " receipt does not contain. Check the receipt without --value");
            }
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.ENTRY, e.getMessage());
        }
        return receipt.withValue(value, salt);
    }

    /**
     * Throws if a trusted key has signed both checkpoints although they conflict (equivocation). That key's two valid
     * signatures are sufficient evidence, even if some other signature makes one of the checkpoints invalid.
     */
    private static void rejectEquivocation(Checkpoint remembered, Checkpoint ofReceipt, CheckpointVerifier trusted)
            throws ProofException {
        if (!trusted.convicted(remembered, ofReceipt).isEmpty()) {
            throw new ProofException(
                    ProofException.Step.CONSISTENCY, CheckConsistencyCommand.evidence(trusted, remembered, ofReceipt));
        }
    }

    /**
     * Compares the receipt's checkpoint with the one that the user saved. Returns null if they match, or a note that a
     * consistency proof is needed if their sizes differ.
     */
    private @Nullable String compare(Checkpoint remembered, Checkpoint ofReceipt, CheckpointVerifier trusted)
            throws ProofException {
        trusted.verify(remembered);
        if (remembered.treeSize() != ofReceipt.treeSize()) {
            return "the receipt is for a ledger with " + CountFormat.format(ofReceipt.treeSize(), "block") + ", "
                    + checkpointFile + " of " + CountFormat.format(remembered.treeSize(), "block")
                    + ": 'prove-consistency' and 'check' show whether one grew out of the other.";
        }
        if (!remembered.root().equals(ofReceipt.root())) {
            throw new ProofException(
                    ProofException.Step.CONSISTENCY, CheckConsistencyCommand.evidence(trusted, remembered, ofReceipt));
        }
        return null;
    }

    private void print(
            ProvedEntry proved,
            RetiredKeys retired,
            Endorsement endorsement,
            List<String> history,
            OutputFormat format,
            @Nullable String note)
            throws IOException {
        byte[] value = proved.value();
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(
                        true,
                        proved.deletion() ? "delete" : "put",
                        proved.table().toString(),
                        proved.key(),
                        value != null,
                        proved.author(),
                        proved.timestamp(),
                        proved.expiresAt() == 0 ? null : proved.expiresAt(),
                        proved.sequence(),
                        proved.height(),
                        proved.checkpoint().treeSize(),
                        proved.checkpoint().origin().toString(),
                        proved.joinedToNext(),
                        value);
            }
        } else {
            out().line(retired.verdict(session().style(), "The receipt is valid: this entry is in the ledger"));
            text(proved, endorsement, history, value);
        }
        if (note != null) {
            messages().note(note);
        }
    }

    private void text(ProvedEntry proved, Endorsement endorsement, List<String> history, byte @Nullable [] value)
            throws IOException {
        printField("Kind", proved.deletion() ? "deletion" : "put");
        printField("Table", Text.printable(proved.table().toString()));
        printField("Key", exactly(proved.key()));
        if (!proved.deletion()) {
            printField(
                    "Value",
                    value == null
                            ? "not verified: the receipt does not contain it"
                            : "verified, " + CountFormat.format(value.length, "byte") + valuePreview(value));
        }
        printField(
                "Author",
                proved.author().isEmpty()
                        ? "not named"
                        : exactly(Author.parse(proved.author()).describe(null)));
        if (digest != null) {
            printField("File", DigestOption.sentence(digest, true));
        }
        printField("Time", TableRows.time(proved.timestamp()) + " by the writer's clock");
        printField("Expires", proved.expiresAt() == 0 ? "never" : TableRows.time(proved.expiresAt()));
        printField("Sequence", proved.sequence() + (proved.joinedToNext() ? ", written together with the next" : ""));
        printField(
                "Block",
                proved.height() + " of "
                        + CountFormat.format(proved.checkpoint().treeSize(), "block"));
        printField("Ledger", proved.checkpoint().origin().toString());
        EndorsementPolicyOptions.text(endorsement, out());
        for (String line : history) {
            out().line("  " + line);
        }
        out().line(
                        "  Not proved: that there is no newer entry, or that this one has not expired or been erased since.");
    }

    /**
     * Formats a verified value as the suffix of the report's "Value" line: truncated if long, in hex if binary, and
     * safe for a terminal.
     */
    private static String valuePreview(byte[] value) {
        String text = Utf8.decode(value);
        String part = "; --output json has all of it, and it begins";
        if (text == null) {
            return (value.length > SHOWN_BINARY_BYTES ? part : ",") + " in hex: "
                    + HexFormat.of().formatHex(value, 0, Math.min(value.length, SHOWN_BINARY_BYTES));
        }
        if (text.codePointCount(0, text.length()) > SHOWN_CHARACTERS) {
            return part + ": " + exactly(text.substring(0, text.offsetByCodePoints(0, SHOWN_CHARACTERS)));
        }
        return text.isEmpty() ? "" : ": " + exactly(text);
    }

    /**
     * Formats bytes unambiguously for a terminal. Literal backslashes are doubled, so that they cannot be confused with
     * the escape sequences for control characters.
     */
    static String exactly(byte[] bytes) {
        String text = Utf8.decode(bytes);
        return text == null ? Text.shown(bytes) : exactly(text);
    }

    private static String exactly(String text) {
        return Text.printable(text.replace("\\", "\\\\"));
    }

    private void printField(String name, String value) throws IOException {
        out().line("  %-10s %s".formatted(name + ":", value));
    }
}
