package io.blockdb.cli.prove;

import io.blockdb.cli.output.ExitCode;
import io.blockdb.service.KeyChange;
import java.io.IOException;
import picocli.CommandLine.Command;

/**
 * The {@code key prepare} command, which adds the next signing key. That key does not sign until {@code key rotate} is
 * run.
 */
@Command(
        name = "prepare",
        description = "Add the next signing key in preparation for 'key rotate'.",
        footer = {
            "",
            "Prints the new public key. The old key continues to sign until you run 'key rotate'. Before that,",
            "distribute the output of 'key' or 'key list', which now contains both keys, to every verifier, so that",
            "the rotation does not interrupt clients.",
            "",
            "The new key is the latest key of --signer, is read from --signing-key, or is generated. Repeating the",
            "command prints the same key. The command applies to all shards. In a cluster, it applies to the member",
            "that you connect to, so run 'key rotate' on the same member.",
            "",
            "Examples:",
            "  blockdb-cli key prepare",
            "  blockdb-cli key prepare --signer command:/etc/blockdb/sign"
        })
final class KeyPrepareCommand extends KeyChangeCommand {
    @Override
    public Integer call() throws IOException {
        change(KeyChange.PREPARE);
        messages().note("the old key still signs. Give every verifier the new output of 'key', then run 'key rotate'");
        return ExitCode.DONE;
    }
}
