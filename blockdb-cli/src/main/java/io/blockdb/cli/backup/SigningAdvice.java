package io.blockdb.cli.backup;

import io.blockdb.db.MemberFiles;
import io.blockdb.text.Text;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The advice that {@code restore} prints on how to let a restored database sign again. {@code DisasterTest} runs the
 * commands in these messages.
 */
final class SigningAdvice {
    private SigningAdvice() {}

    /**
     * Returns the start of a command line for a data directory, {@code blockdb-cli -d DIR}, with the path quoted if it
     * has a space.
     */
    static String commandFor(Path directory) {
        String path = Text.printable(directory.toString());
        return "blockdb-cli -d " + (path.contains(" ") ? '"' + path + '"' : path);
    }

    /** Returns the warning for a detached test copy that was restored with the real private keys. */
    static String ofTrialWithKeys(Path directory) {
        return "this copy has the real private key from the backup, so it would sign a fork of the"
                + " ledger. Before you write to it, delete the .pem files in "
                + Text.printable(directory.resolve("keys").toString());
    }

    /** Returns the advice for a directory that was restored from a backup without private keys. */
    static List<String> of(Path directory, int shards, boolean readOnly, boolean detached) throws IOException {
        String here = commandFor(directory);
        String lacks = "the backup has no private key, so nothing new is signed. "
                + (readOnly ? "That matters only after you have deleted PAST. " : "");
        if (detached) {
            return List.of(lacks + "Do not give this copy the real key. If it needs receipts, run '" + here
                    + " key rotate --lost'");
        }
        String saved = lacks + "Load the saved keys with '" + here + " key load FOLDER', or configure the signer";
        if (shards == 1 && !MemberFiles.namesMembers(directory)) {
            return List.of(
                    saved,
                    "if the key is lost, run '" + here + " key rotate --lost', and distribute the output of '" + here
                            + " key list'");
        }
        // Adding a key writes a block. Surviving members may have a different block at that height, and would then
        // reject this server.
        return List.of(
                saved,
                "if the keys are lost, first start the server together with all surviving members. Only"
                        + " then run 'blockdb-cli --url URL key rotate --lost', and distribute the output of"
                        + " 'blockdb-cli --url URL key list'");
    }
}
