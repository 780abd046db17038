package io.blockdb.cli.prove;

import io.blockdb.cli.output.ExitCode;
import io.blockdb.service.KeyChange;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code key rotate} command, which retires the signing key and switches to a new one, or replaces a lost key. */
@Command(
        name = "rotate",
        description = "Rotate the signing key and print the new public key.",
        footer = {
            "",
            "The old key signs a checkpoint that covers the new key's ledger entry, and is then retired. Its existing",
            "signatures remain valid. Run 'key save' after every rotation.",
            "",
            "The new key is the one added by 'key prepare'. If no key was prepared, the new key is the latest key of",
            "--signer, is read from --signing-key, or is generated, and client verification fails until clients",
            "receive it. To migrate away from an external signer, specify that signer with --previous-signer.",
            "",
            "The command applies to all shards, and checks each shard before retiring a key. In a cluster, it applies",
            "to the member that you connect to. To complete an interrupted rotation, run the command again.",
            "",
            "Use --lost if no usable signing key remains, or if the record of signed checkpoints is lost or belongs",
            "to a different history. --lost affects only the shards that cannot sign, but applies to the whole",
            "cluster. No old key certifies the new keys, so you must distribute them to every verifier yourself. If a",
            "restored server is to join surviving members, start it first and use --url.",
            "",
            "Examples:",
            "  blockdb-cli key rotate --receipt handover.receipt",
            "  blockdb-cli key rotate --signer command:/etc/blockdb/sign",
            "  blockdb-cli key rotate --lost"
        })
final class KeyRotateCommand extends KeyChangeCommand {
    @Option(names = "--lost", description = "Add a new key when no old key is able to sign.")
    private boolean lost;

    @Override
    public Integer call() throws IOException {
        change(lost ? KeyChange.REPLACE_LOST : KeyChange.ROTATE);
        return ExitCode.DONE;
    }
}
