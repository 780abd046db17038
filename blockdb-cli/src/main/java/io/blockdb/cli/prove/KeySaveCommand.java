package io.blockdb.cli.prove;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.service.SavedKeys;
import io.blockdb.service.SavedThefts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code key save}: copies the private keys of all shards to a folder. */
@Command(
        name = "save",
        description = "Copy the private keys of all shards to a folder.",
        footer = {
            "",
            "Backups leave the private keys out. Keep the folder away from this machine: whoever has it can sign in",
            "your name. Repeat the command after each change of a key. In a cluster, run it on each member. The",
            "server may keep running. 'key load' puts the keys back.",
            "",
            "In place of a stolen key, it saves a record of the theft. So repeat it after 'key list --stolen' too.",
            "",
            "Examples:",
            "  blockdb-cli -d books key save saved-keys"
        })
final class KeySaveCommand extends BaseCommand {
    @Parameters(paramLabel = "FOLDER", description = "It is created if necessary, and keeps the keys that it has.")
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
                    out().line(SavedThefts.saveTo(folder, key.key(), end).toString());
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
