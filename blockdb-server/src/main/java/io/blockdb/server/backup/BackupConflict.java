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
 * The reason why a server must not write to a continuous backup. It is stored in the data directory's file
 * {@code BACKUP_CONFLICT}, so that it still applies if the backup is unreadable at the next start. The file has a line
 * for each record component. A further line has the backup's canonical location, if that differs from the URL.
 */
record BackupConflict(Kind kind, String url, String reason) {
    private static final int LENGTH_MAX = 64 << 10;

    private static final String LOCATION_LINE = "\nlocation: ";

    /** The consequence of a conflict for the server. */
    enum Kind {
        /** There is no conflict, and the file does not exist. */
        NONE,
        /**
         * Another running process has renewed the lease under this server's name, so this server must not take the
         * lease over.
         */
        CLONED,
        /**
         * The backup has blocks that the database lacks. The server runs without the backup, and without background
         * erasure.
         */
        DIVERGED,
        /**
         * The member must not form a cluster from its own ledgers. It may still join a cluster that has the missing
         * blocks.
         */
        REFUSED_AS_FOUNDER,
        /** The server must not start. */
        REFUSED
    }

    static BackupConflict none(String url) {
        return new BackupConflict(Kind.NONE, url, "");
    }

    static Path fileIn(Path directory) {
        return directory.resolve(DataDirectory.BACKUP_CONFLICT);
    }

    /**
     * Reads the conflict that a data directory has recorded for a backup, under any spelling of its URL. A corrupt file
     * yields the kind {@link Kind#REFUSED}.
     */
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

    /**
     * Parses the result of {@link #text}.
     *
     * @throws IllegalArgumentException if the string is malformed
     */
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

    /**
     * Stores this conflict in a data directory, or deletes the file if the kind is {@link Kind#NONE}. Creates the
     * directory if it is missing.
     */
    void writeTo(FileSystem files, Path directory, BackupAddress address) throws IOException {
        if (kind != Kind.NONE) {
            // Do not resolve a directory path here, because its disk may hang. The path is resolved when the file is
            // read.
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
