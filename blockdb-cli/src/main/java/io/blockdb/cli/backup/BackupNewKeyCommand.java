package io.blockdb.cli.backup;

import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.BackupEncryption;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code backup new-key} command, which generates or rotates the encryption key for continuous backup. */
@Command(
        name = "new-key",
        description = "Generate an encryption key for continuous backup.",
        footer = {
            "",
            "In the server's [backup] section, set key_file to FILE and url to a new location. Store a copy of FILE",
            "elsewhere, because the backup cannot be restored without it. Never remove a key from FILE: older backup",
            "objects still require it.",
            "",
            "Examples:",
            "  blockdb-cli backup new-key /etc/blockdb/backup.key",
            "  blockdb-cli backup new-key /etc/blockdb/backup.key --replace"
        })
final class BackupNewKeyCommand extends SentenceCommand {
    @Parameters(index = "0", paramLabel = "FILE", description = "The key file to write, readable only by its owner.")
    private Path file;

    @Option(
            names = "--replace",
            description = "Rotate the key in an existing file. Older keys are kept for decryption only.")
    private boolean replace;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        String name = Text.printable(file.toString());
        if (Files.exists(file) != replace) {
            throw new UsageException(name
                    + (replace
                            ? " does not exist; leave out --replace"
                            : " exists; to add a key to it, give --replace"));
        }
        String id = BackupEncryption.generate(file, replace).ids().get(0);
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), List.of(Column.text("file", ""), Column.text("key_id", "")), false)) {
                rows.add(file.toAbsolutePath().normalize().toString(), id);
            }
        } else {
            out().line("Wrote the backup key " + id + " to " + name);
        }
        messages().note("copy " + name + " to another place now: the backup cannot be restored without this key");
        if (replace) {
            messages().note("after saving that copy, install the file on every member and restart the members");
        }
        return ExitCode.DONE;
    }
}
