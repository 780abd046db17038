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

/** {@code backup new-key}: makes the key of an encrypted continuous backup. */
@Command(
        name = "new-key",
        description = "Make a key that encrypts a continuous backup.",
        footer = {
            "",
            "Name FILE in [backup] key_file of the server, together with a new [backup] url. Keep a copy of FILE",
            "in another place: without it, nobody can restore the backup. Never remove a key from FILE, because",
            "older objects still need it.",
            "",
            "Examples:",
            "  blockdb-cli backup new-key /etc/blockdb/backup.key",
            "  blockdb-cli backup new-key /etc/blockdb/backup.key --replace"
        })
final class BackupNewKeyCommand extends SentenceCommand {
    @Parameters(index = "0", paramLabel = "FILE", description = "The key file. Only its owner can read it.")
    private Path file;

    @Option(names = "--replace", description = "Add the key to an existing file. Its older keys then only decrypt.")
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
        messages().note("copy " + name + " to another place now: without it, the backup is lost with this machine");
        if (replace) {
            messages().note("only then give the file to every member, and start them again");
        }
        return ExitCode.DONE;
    }
}
