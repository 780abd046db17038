package io.blockdb.cli.prove;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.backend.remote.RemotePeriods;
import io.blockdb.cli.definitions.PreviousLedgers;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteShards;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.Moment;
import io.blockdb.text.CountFormat;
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
            "Use --roots when the books close. It first records in the ledger how many entries each proved table",
            "has, in all shards. Once an admin has done that, readers and auditors get proved evidence of any",
            "period too. Release 0.4.0 cannot open the database afterwards.",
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

    @Option(names = "--roots", description = "First write the root of each proved table that you may see.")
    private boolean roots;

    @Override
    public Integer call() throws IOException {
        if (previous) {
            return printPrevious();
        }
        DatabaseProvider source = ledger.one(database());
        if (roots) {
            writeRoots();
        }
        Checkpoint checkpoint = endorsed.wanted().any()
                ? endorsed.checkpoint(source)
                : new SigningSource(source, messages()).checkpoint();
        out().text(checkpoint.note());
        return ExitCode.DONE;
    }

    private void writeRoots() throws IOException {
        RemoteShards shards = RemoteShards.of(database());
        List<ProofCalls> ledgers = shards == null
                ? List.of(ProofCalls.USUAL)
                : shards.layout().ledgers().stream()
                        .map(id -> new ProofCalls(id, false))
                        .toList();
        String done = database().signing(db -> {
            List<TableName> tables = db.now().tables(false).stream()
                    .filter(Moment.Table::proved)
                    .map(table -> table.info().name())
                    .toList();
            if (tables.isEmpty()) {
                throw new UsageException(
                        "--roots: no table that you may see is proved. Run 'table alter TABLE --proved' first");
            }
            for (TableName table : tables) {
                db.buildProofs(table, (read, total) -> {});
                if (db instanceof RemoteDatabase server) {
                    // A server writes the root for any proof about the present.
                    for (ProofCalls calls : ledgers) {
                        server.execute(calls.state(StateQuestion.prefix(table, new byte[1]), 1));
                    }
                    new RemotePeriods(server).recordTotals(table);
                } else {
                    boolean unused = EmbeddedDatabase.engine(db).provedTables().recordTotals(table);
                }
            }
            return "the roots of " + CountFormat.format(tables.size(), "proved table")
                    + " are in the ledger, which now ends with block "
                    + db.now().cut();
        });
        messages().note(done);
    }

    private int printPrevious() throws IOException {
        if (endorsed.wanted().any() || roots) {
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
