package io.blockdb.cli.prove;

import io.blockdb.cli.output.ExitCode;
import io.blockdb.service.KeyChange;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code key rotate}: changes the key that signs. */
@Command(
        name = "rotate",
        description = "Change the key that signs, and print the new verifier key.",
        footer = {
            "",
            "The old key signs a checkpoint that covers the entry of the new key, and is then retired. What it",
            "signed stays valid. The new key is the one of 'key prepare'. Without that step, clients fail until they",
            "get the new key, which is the newest of --signer, or read from --signing-key, or generated. To leave a",
            "signer, name it with --previous-signer. If a change is interrupted, the next one completes it. It",
            "covers all shards, and checks each before it retires a key. In a cluster, it changes the keys of the",
            "member that you ask. Afterwards run 'key save' again.",
            "",
            "Use --lost if no key can sign any more, or if the record of what was signed is lost or belongs to",
            "another history. It changes only shards that cannot sign, and gives a whole cluster new keys. Nothing",
            "proves them: you must give them to every verifier yourself. If a restored server is to join members",
            "that have survived, start it first, and use --url.",
            "",
            "Examples:",
            "  blockdb-cli key rotate --receipt handover.receipt",
            "  blockdb-cli key rotate --signer command:/etc/blockdb/sign",
            "  blockdb-cli key rotate --lost"
        })
final class KeyRotateCommand extends KeyChangeCommand {
    @Option(names = "--lost", description = "Add a new key although no old key can sign any more.")
    private boolean lost;

    @Override
    public Integer call() throws IOException {
        change(lost ? KeyChange.REPLACE_LOST : KeyChange.ROTATE);
        return ExitCode.DONE;
    }
}
