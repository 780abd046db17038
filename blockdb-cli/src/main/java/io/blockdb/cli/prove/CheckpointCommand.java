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
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code checkpoint} command, which prints a signed checkpoint of the current ledger. */
@Command(
        name = "checkpoint",
        description = "Sign and print a checkpoint of the current ledger.",
        footer = {
            "",
            "Unsigned blocks are first read back from disk and verified, which can take a long time after a large",
            "import. If the directory is read-only, the latest existing checkpoint is printed. Save the output, so",
            "that 'verify --checkpoint' and 'prove-consistency --from' can later compare the ledger with it. A",
            "sharded database requires --ledger; without it, a data directory gives only the checkpoint of shard 0.",
            "",
            "Use --roots when you close an accounting period. Before signing, it records the entry count of each",
            "proved table in the ledger, in all shards. After an admin has done so, readers and auditors can also",
            "obtain proved evidence for any period. Release 0.4.0 cannot open the database afterwards.",
            "",
            "After a database rollover, --previous prints the last checkpoint of the previous database, as recorded",
            "by 'import --definitions'. A sharded predecessor has one checkpoint per shard; select one with --ledger.",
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

    @Option(names = "--previous", description = "Print the last checkpoint of the previous database, after a rollover.")
    private boolean previous;

    @Option(names = "--roots", description = "First record the root of each proved table that you can access.")
    private boolean roots;

    @Override
    public Integer call() throws IOException {
        if (previous) {
            return printPrevious();
        }
        DatabaseProvider source = ledger.one(database());
        if (ledger.omitsShardsOf(source)) {
            messages()
                    .note("this directory has several shards, and this checkpoint covers only shard 0. Select each"
                            + " ledger with --ledger; 'key' shows their ids");
        }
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
                    .filter(StoreSnapshot.Table::proved)
                    .map(table -> table.info().name())
                    .toList();
            if (tables.isEmpty()) {
                throw new UsageException(
                        "--roots: none of the tables that you can access is proved. Run 'table alter TABLE"
                                + " --proved' first");
            }
            for (TableName table : tables) {
                db.buildProofs(table, (read, total) -> {});
                if (db instanceof RemoteDatabase server) {
                    // Request an arbitrary state proof of the current state, which makes the server record the table's
                    // root.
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
