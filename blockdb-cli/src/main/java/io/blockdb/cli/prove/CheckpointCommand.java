package io.blockdb.cli.prove;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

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
            "Examples:",
            "  blockdb-cli checkpoint > today.checkpoint",
            "  blockdb-cli -d /mnt/copy checkpoint"
        })
public final class CheckpointCommand extends BaseCommand {
    @Mixin
    private LedgerOption ledger;

    @Mixin
    private AnchoredCheckpointOptions endorsed;

    @Override
    public Integer call() throws IOException {
        DatabaseProvider source = ledger.one(database());
        Checkpoint checkpoint = endorsed.wanted().any()
                ? endorsed.checkpoint(source)
                : new SigningSource(source, messages()).checkpoint();
        out().text(checkpoint.note());
        return ExitCode.DONE;
    }
}
