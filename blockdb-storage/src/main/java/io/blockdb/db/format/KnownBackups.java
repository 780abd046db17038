package io.blockdb.db.format;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The format of the file {@code BACKUPS}, which lists the known snapshot backups of a database. An erasure does not
 * change those backups, so {@code erase} lists them for the user.
 *
 * <p>There is one line of UTF-8 for each backup directory, oldest first:
 * <pre>
 *   CRC32C of the rest of the line, 8 hex digits | space | time, microseconds since the epoch | space
 *   | height of the newest block | space | absolute path, with %XX for control characters and the percent sign | \n
 * </pre>
 *
 * <p>The list is only informational: no read or proof depends on it. It is replaced atomically, by renaming a temporary
 * file. An operator may delete a line together with its backup.
 *
 * <p>All releases from BlockDB 0.1 use this format.
 */
public final class KnownBackups {
    public static final String FILE_NAME = "BACKUPS";
    static final String TEMPORARY_NAME = FILE_NAME + ".tmp";

    /** The name of the file that lists the snapshot backups of all cluster members. */
    public static final String ALL_NAME = "BACKUPS_ALL";

    private static final Pattern LINE = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18}) (.+)");

    private KnownBackups() {}

    /**
     * One snapshot backup in the list.
     *
     * @param directory the backup's absolute path
     * @param timeMicros when the backup was last updated, in microseconds since the Unix epoch
     * @param height the height of the backup's newest block
     */
    public record KnownBackup(Path directory, long timeMicros, long height) {}

    /**
     * Reads the file {@code BACKUPS} in a data directory.
     *
     * @return the known backups; empty if there is no such file
     * @throws CorruptionException if a line is corrupt
     */
    public static List<KnownBackup> read(FileSystem fileSystem, Path root) throws IOException {
        return CheckedLines.read(
                fileSystem,
                root,
                FILE_NAME,
                LINE,
                line -> new KnownBackup(
                        Path.of(CheckedLines.unescaped(line.group(3))),
                        Long.parseLong(line.group(1)),
                        Long.parseLong(line.group(2))));
    }

    /**
     * Adds a backup, replacing an earlier line for the same directory, and syncs the list. Synchronized, so that two
     * backups that complete at the same time are both recorded.
     */
    public static synchronized void record(FileSystem fileSystem, Path root, KnownBackup backup) throws IOException {
        List<KnownBackup> all = new ArrayList<>(read(fileSystem, root));
        all.removeIf(known -> known.directory().equals(backup.directory()));
        all.add(backup);
        write(fileSystem, root, all);
    }

    /**
     * Durably adds each given backup to the list of known backups, unless its directory is already listed. Existing
     * lines are kept.
     */
    public static synchronized void addMissing(FileSystem fileSystem, Path root, List<KnownBackup> backups)
            throws IOException {
        Map<Path, KnownBackup> all = new LinkedHashMap<>();
        backups.forEach(backup -> all.put(backup.directory(), backup));
        read(fileSystem, root).forEach(known -> all.put(known.directory(), known));
        write(fileSystem, root, List.copyOf(all.values()));
    }

    private static void write(FileSystem fileSystem, Path root, List<KnownBackup> all) throws IOException {
        String text = CheckedLines.text(all.stream()
                .map(known -> known.timeMicros() + " " + known.height() + " "
                        + CheckedLines.escaped(known.directory().toString())));
        CheckedLines.write(fileSystem, root, FILE_NAME, text);
    }
}
