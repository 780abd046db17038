package io.blockdb.cli.prove;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.definitions.PreviousLedgers;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.proof.Checkpoint;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code checkpoint}: signs the ledger as it is. */
@Command(
        name = "checkpoint",
        description = "Sign the ledger as it is, and print the signed note.",
        footer = {
            "",
            "Blocks that are not signed yet are first read back from the disk and checked, which can take long",
            "after a large import. If the directory cannot be written to, the newest signed checkpoint is",
            "printed. Keep the note: 'verify --checkpoint' and 'prove-consistency --from' compare the ledger with",
            "it later. With shards, --ledger is needed.",
            "",
            "--previous prints what 'import --definitions' has recorded: the last checkpoint of the database that",
            "this one continues. If that had shards, there is one for each, and --ledger chooses among them.",
            "",
            "Examples:",
            "  blockdb-cli checkpoint > today.checkpoint",
            "  blockdb-cli -d /mnt/copy checkpoint"
        })
public final class CheckpointCommand extends BaseCommand {
    @Mixin
    private LedgerOption ledger;

    @Mixin
    private AnchoredCheckpointOptions endorsed;

    @Option(names = "--previous", description = "Print the last checkpoint of the database that this one continues.")
    private boolean previous;

    @Override
    public Integer call() throws IOException {
        if (previous) {
            return printPrevious();
        }
        DatabaseProvider source = ledger.one(database());
        Checkpoint checkpoint = endorsed.wanted().any()
                ? endorsed.checkpoint(source)
                : new SigningSource(source, messages()).checkpoint();
        out().text(checkpoint.note());
        return ExitCode.DONE;
    }

    private int printPrevious() throws IOException {
        if (endorsed.wanted().any()) {
            throw new UsageException("--previous prints a checkpoint as it was recorded: it takes only --ledger");
        }
        List<Checkpoint> all = database().reading(PreviousLedgers::checkpoints);
        List<Checkpoint> chosen = all.stream()
                .filter(checkpoint -> ledger.allows(checkpoint.origin().ledgerId()))
                .toList();
        if (chosen.isEmpty()) {
            messages()
                    .error("this database " + (all.isEmpty() ? "continues no other" : "does not continue that ledger"));
            return ExitCode.NO;
        }
        for (Checkpoint checkpoint : chosen) {
            out().text(checkpoint.note());
        }
        return ExitCode.DONE;
    }
}
