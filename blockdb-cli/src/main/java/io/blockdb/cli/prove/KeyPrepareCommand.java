package io.blockdb.cli.prove;

import io.blockdb.cli.output.ExitCode;
import io.blockdb.service.KeyChange;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code key prepare}: adds the next signing key, which does not sign yet. */
@Command(
        name = "prepare",
        description = "Add the next key and print it. The old key signs until 'key rotate'.",
        footer = {
            "",
            "Give every verifier the output of 'key' or 'key list', which now has both keys. Then run 'key rotate',",
            "and no client notices the change. The new key is the newest of --signer, or read from --signing-key, or",
            "generated. Repeating the command prints the same key. It covers all shards. In a cluster, it prepares",
            "the keys of the member that you ask, so run 'key rotate' on the same member.",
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
