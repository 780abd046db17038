package io.blockdb.cli;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.prove.AnchoredCheckpointOptions;
import io.blockdb.proof.Bundle;
import io.blockdb.text.Text;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code tx receipt}: prints a transaction's bundle, the receipts that prove that the whole transaction was committed.
 */
@Command(
        name = "receipt",
        description = "Print the proof that a whole transaction was committed.",
        footer = {
            "",
            "Requires --url. The bundle lists every key that the transaction wrote, in all shards, with the",
            "digest of its value. Verify it with 'check' and the public keys from 'key'. Exit code 1: the",
            "transaction is not committed. An open transaction stays open.",
            "",
            "Examples:",
            "  blockdb-cli --url http://127.0.0.1:8080 tx receipt \"$ID\" > transfer.json",
            "  blockdb-cli check transfer.json --key \"$(cat blockdb.vkey)\""
        })
final class TxReceiptCommand extends BaseCommand {

    @Parameters(index = "0", paramLabel = "ID", description = "The tx_id of a transaction, or of a cross-shard batch.")
    private String id;

    @Option(names = "--cosigned", description = "Require signatures from a majority of each ledger's members.")
    private boolean cosigned;

    @Mixin
    private AnchoredCheckpointOptions endorsed;

    @Override
    public Integer call() throws IOException {
        Bundle bundle = RemoteDatabaseProvider.required(root(), "tx receipt")
                .ledger(null, cosigned)
                .wanting(endorsed.wanted())
                .bundle(id);
        if (bundle == null) {
            messages()
                    .error("no ledger has a commit of transaction '" + Text.printable(id)
                            + "': it is unknown, open or aborted, or it has written nothing");
            return ExitCode.NO;
        }
        out().line(bundle.toJson());
        return ExitCode.DONE;
    }
}
