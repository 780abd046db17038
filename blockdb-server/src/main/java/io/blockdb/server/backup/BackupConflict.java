package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.Buckets;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Why a server must not write to a continuous backup. It is kept in a file of the data directory, so that it still
 * holds at a start at which the backup cannot be read. The file has a line for each component, and then one with the
 * backup's location if that is not simply its URL.
 */
record BackupConflict(Kind kind, String url, String reason) {
    private static final int LENGTH_MAX = 64 << 10;

    private static final String LOCATION_LINE = "\nlocation: ";

    /** What follows from a conflict. */
    enum Kind {
        /** There is none, and no file. */
        NONE,
        /** Another process has renewed the lease under this server's name. This one does not take it over. */
        CLONED,
        /** The server runs without its backup and its background erasure. */
        DIVERGED,
        /** The member forms no cluster from its own ledgers. It may still join one that has the missing blocks. */
        REFUSED_AS_FOUNDER,
        /** The server does not start. */
        REFUSED
    }

    static BackupConflict none(String url) {
        return new BackupConflict(Kind.NONE, url, "");
    }

    static Path fileIn(Path directory) {
        return directory.resolve(DataDirectory.BACKUP_CONFLICT);
    }

    /** What a data directory has recorded about a backup, under any spelling of its URL. */
    static BackupConflict read(FileSystem files, Path directory, BackupAddress address) throws IOException {
        String url = address.url();
        if (!files.exists(fileIn(directory))) {
            return none(url);
        }
        try (ReadableFile file = files.openForReading(fileIn(directory))) {
            byte[] bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            String[] parts = new String(bytes, 0, Math.max(0, file.read(0, bytes, 0, bytes.length)), UTF_8)
                    .split(LOCATION_LINE, 2);
            BackupConflict found = parse(parts[0]);
            return address.matches(found.url, parts.length == 1 ? found.url : parts[1].strip())
                    ? new BackupConflict(found.kind, url, found.reason)
                    : none(url);
        } catch (NoSuchFileException deletedMeanwhile) {
            return none(url);
        } catch (IllegalArgumentException e) {
            return new BackupConflict(
                    Kind.REFUSED, url, "the record of a conflict with " + url + " is corrupt: " + e.getMessage());
        }
    }

    /** @throws IllegalArgumentException if it is no {@link #text} */
    static BackupConflict parse(String text) {
        String[] lines = text.split("\r?\n", 3);
        if (lines.length < 3) {
            throw new IllegalArgumentException("expected 3 lines, found " + lines.length);
        }
        return new BackupConflict(Kind.valueOf(lines[0].toUpperCase(Locale.ROOT)), lines[1], lines[2].strip());
    }

    String text() {
        return kind.name().toLowerCase(Locale.ROOT) + "\n" + url + "\n" + reason + "\n";
    }

    /** Replaces what a data directory has recorded. A directory that was lost is created. */
    void writeTo(FileSystem files, Path directory, BackupAddress address) throws IOException {
        if (kind != Kind.NONE) {
            // A path is resolved when it is read, because the disk may hang now.
            String resolved = Buckets.isUrl(url) ? address.location() : url;
            byte[] bytes = (resolved.equals(url) ? text() : text() + LOCATION_LINE + resolved + "\n").getBytes(UTF_8);
            files.createDirectories(directory);
            AtomicFileWriter.write(
                    files,
                    directory,
                    DataDirectory.BACKUP_CONFLICT,
                    DataDirectory.BACKUP_CONFLICT_TEMPORARY,
                    bytes,
                    bytes.length);
        } else if (files.exists(fileIn(directory))) {
            files.delete(fileIn(directory));
            files.syncDirectory(directory);
        }
    }
}
