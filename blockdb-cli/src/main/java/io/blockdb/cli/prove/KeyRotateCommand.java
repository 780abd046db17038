package io.blockdb.cli.prove;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.KeyRotation;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code key rotate}: changes the key that signs. */
@Command(
        name = "rotate",
        description = "Change the key that signs, and print the new verifier key.",
        footer = {
            "",
            "The old key signs a checkpoint that covers the entry of the new key, and is then retired. What it",
            "signed stays valid. --receipt writes a receipt that proves the new key to anyone who trusts the old",
            "one. The new key is the newest of --signer, or read from --signing-key, or generated. To leave a",
            "signer, name it with --previous-signer. If a change is interrupted, the next one completes it. With",
            "shards, --ledger is needed.",
            "",
            "Use --lost if no key can sign any more, or if the record of what was signed is lost or belongs to",
            "another history. Nothing proves the new key then: you must give it to every verifier yourself.",
            "",
            "Examples:",
            "  blockdb-cli key rotate --receipt handover.receipt",
            "  blockdb-cli key rotate --signer command:/etc/blockdb/sign",
            "  blockdb-cli key rotate --lost"
        })
final class KeyRotateCommand extends BaseCommand {
    @Option(names = "--lost", description = "Add a new key although no old key can sign any more.")
    private boolean lost;

    @Option(
            names = "--receipt",
            paramLabel = "FILE",
            description = "Write the receipt of the new key's entry, under a checkpoint that the old key signed.")
    private @Nullable Path receiptFile;

    @Mixin
    private LedgerOption ledger;

    @Override
    public Integer call() throws IOException {
        if (lost && receiptFile != null) {
            throw new UsageException("--receipt cannot be combined with --lost: no older key signs for the new one");
        }
        ReceiptFile.check(receiptFile);
        KeyRotation rotation =
                ledger.one(database()).signing(db -> db.maintenance().rotateKey(lost));
        for (VerifierKey retired : rotation.retired()) {
            messages().note("key " + retired.keyId() + " is retired; what it signed stays valid");
        }
        Receipt handover = rotation.handover();
        if (handover == null) {
            messages().note("no older key signed for the new one: give the new key to every verifier yourself");
        }
        out().line(rotation.key().toString());
        if (receiptFile != null) {
            if (handover == null) {
                throw new IOException("there is no receipt to write: no older key signed for the new one");
            }
            ReceiptFile.write(receiptFile, handover);
        }
        return ExitCode.DONE;
    }
}
