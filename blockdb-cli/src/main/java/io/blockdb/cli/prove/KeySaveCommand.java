package io.blockdb.cli.prove;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.service.SavedCompromisedKeys;
import io.blockdb.service.SavedKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code key save} command, which copies the private keys of all shards, and any records of key compromises, to a
 * directory.
 */
@Command(
        name = "save",
        description = "Back up all shards' private keys to a directory.",
        footer = {
            "",
            "By default, backups do not contain private keys. Store the directory securely on another machine,",
            "because anyone who has it can sign for your ledger. Repeat the command after every key rotation, and on",
            "every member of a cluster. The server can keep running. Use 'key load' to restore the keys.",
            "",
            "For a compromised key, a record of the compromise is saved instead of the key, so also repeat the",
            "command after 'key list --stolen'.",
            "",
            "Examples:",
            "  blockdb-cli -d books key save saved-keys"
        })
final class KeySaveCommand extends BaseCommand {
    @Parameters(
            paramLabel = "FOLDER",
            description =
                    "The target directory, which is created if necessary. Keys that it already contains are kept.")
    private Path folder;

    @Override
    public Integer call() throws IOException {
        root().requireDirectory("key save", "run it with -d on the server's machine");
        int saved = 0;
        for (DatabaseProvider ledger : LedgerOption.each(database())) {
            Path directory = Objects.requireNonNull(ledger.directory());
            List<LedgerKey> keys = ledger.reading(db -> db.proofs().keys());
            Map<String, KeyEnd> stolen = ledger.reading(db -> db.proofs().stolenKeys());
            for (LedgerKey key : keys) {
                KeyEnd end = stolen.get(key.key().keyId());
                if (end != null) {
                    out().line(SavedCompromisedKeys.saveTo(folder, key.key(), end)
                            .toString());
                    saved++;
                }
            }
            SavedKeys own = SavedKeys.inLedger(directory, keys);
            List<LedgerKey> found = keys.stream()
                    .filter(key -> own.has(key) && !stolen.containsKey(key.key().keyId()))
                    .toList();
            for (LedgerKey key : found) {
                out().line(own.saveTo(folder, key).toString());
                saved++;
            }
            if (found.stream().noneMatch(LedgerKey::active)) {
                messages()
                        .note(directory
                                + " has no private key that can sign. If a signer or the setting signing_key has"
                                + " it, keep it safe there");
            }
        }
        if (saved == 0) {
            throw new IOException("nothing was saved: " + root().directory() + " has no private key");
        }
        return ExitCode.DONE;
    }
}
