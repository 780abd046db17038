package io.blockdb.cli.doctor;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code doctor} finding that reminds the operator to keep a copy of an encrypted backup's key. It is only a
 * reminder, because no program can check that a copy exists.
 */
final class BackupFindings {
    private BackupFindings() {}

    /**
     * Returns the reminder if the data directory's {@code BACKUP_WRITER} file, which a server writes, names a backup
     * key.
     */
    static List<Finding> of(Path directory) throws IOException {
        Path file = directory.resolve("BACKUP_WRITER");
        List<String> lines = Files.isReadable(file) ? Files.readAllLines(file, ISO_8859_1) : List.of();
        return ofKey("directory", lines.size() > 2 ? lines.get(2) : null);
    }

    static List<Finding> ofKey(String section, @Nullable String id) {
        return id == null || id.isEmpty()
                ? List.of()
                : List.of(Finding.ok(
                        section,
                        "backup key",
                        id + " encrypts the continuous backup, which cannot be restored without the key file. Keep a"
                                + " copy elsewhere, and test that copy with 'backup verify --backup-key'"));
    }
}
