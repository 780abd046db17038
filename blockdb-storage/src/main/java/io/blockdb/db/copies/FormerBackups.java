package io.blockdb.db.copies;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.BucketLocations;
import io.blockdb.bucket.BucketLocations.Relation;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code BACKUPS_FORMER}, which lists the continuous backups that a server no longer writes. Erasures do not
 * reach them, so each erasure reports them. A line has the time at which the server switched to another backup, in
 * microseconds since the epoch, a space, and the former backup's location.
 *
 * <p>Any thread may read, but only one at a time may add.
 *
 * @param root the data directory
 */
public record FormerBackups(FileSystem fileSystem, Path root) {
    /**
     * The prefix of all advice to delete a continuous backup. It is a warning, because a server cannot know whether it
     * is a clone or a restored copy whose original still writes to that backup.
     */
    static final String IF_UNUSED = "Another server may still use it, such as the original of a clone or a trial."
            + " Only if no other server does, ";

    private static final Pattern LINE = Pattern.compile("^([0-9]{1,18}) (.+)$", Pattern.MULTILINE);

    /** The most bytes read from the file. BlockDB never writes a longer one. */
    private static final int LENGTH_MAX = 16 << 20;

    private String text() throws IOException {
        Path path = root.resolve(DataDirectory.BACKUPS_FORMER);
        if (!fileSystem.exists(path)) {
            return "";
        }
        try (ReadableFile file = fileSystem.openForReading(path)) {
            byte[] bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            return new String(bytes, 0, Math.max(0, file.read(0, bytes, 0, bytes.length)), UTF_8);
        }
    }

    public void add(String location, long micros) throws IOException {
        // Start a new line, because an operator may have edited the file and left no final line break.
        write(text() + "\n" + micros + " " + location);
    }

    /**
     * Copies the records of the current continuous backup and of all former ones into a snapshot backup or a restored
     * directory.
     */
    public void passOn(Path directory) throws IOException {
        new BackupWriterFile(fileSystem, root).passOn(directory);
        FormerBackups copy = new FormerBackups(fileSystem, directory);
        String own = text();
        if (!copy.text().equals(own)) {
            copy.write(own);
        }
    }

    private void write(String text) throws IOException {
        byte[] bytes = text.getBytes(UTF_8);
        AtomicFileWriter.write(
                fileSystem,
                root,
                DataDirectory.BACKUPS_FORMER,
                DataDirectory.BACKUPS_FORMER_TEMPORARY,
                bytes,
                bytes.length);
    }

    /**
     * Returns the locations of the continuous backups that may contain a block with the given timestamp, in
     * microseconds since the epoch. They include the backup that the server has used last and, in a restored directory,
     * the original database's backup.
     */
    public List<String> having(long micros) throws IOException {
        Set<String> locations = new LinkedHashSet<>();
        for (Matcher line = LINE.matcher(text()); line.find(); ) {
            if (Long.parseLong(line.group(1)) >= micros) {
                locations.add(line.group(2));
            }
        }
        BackupWriterFile.Content writer = writer();
        locations.addAll(List.of(writer.origin(), writer.location()));
        locations.remove("");
        return List.copyOf(locations);
    }

    private BackupWriterFile.Content writer() throws IOException {
        return new BackupWriterFile(fileSystem, root).read();
    }

    /**
     * Returns the warnings about continuous backups for an erasure made while the server is stopped.
     *
     * @param micros the timestamp of the erased value's block, in microseconds since the epoch
     */
    public List<String> warningsWithoutServer(long micros) throws IOException {
        BackupWriterFile.Content writer = writer();
        // A restored database usually continues the backup of the original.
        String present = writer.location().isEmpty() ? writer.origin() : writer.location();
        Set<String> warnings = new LinkedHashSet<>();
        for (String location : having(micros)) {
            if (!BucketLocations.areSame(location, present)) {
                warnings.add(warning(location, present));
            } else if (writer.location().isEmpty()) {
                warnings.add("the continuous backup " + present + " of the database that was restored here may still"
                        + " have the value. It gets this erasure only if a server on this directory continues it");
            } else {
                warnings.add("the continuous backup " + present + " may still have the value. Start the server with"
                        + " this backup.url, and wait until 'erase --pending --url URL' lists nothing");
            }
        }
        return List.copyOf(warnings);
    }

    /**
     * Returns the warning that a continuous backup that this server no longer writes may still contain an erased value.
     * It advises deleting that backup only if it is certainly not the one in use.
     *
     * @param present the location of the backup in use, which may lie inside the former one; empty if there is none
     */
    public static String warning(String location, String present) {
        String forget = "empty each line with its URL in the data directory's files " + DataDirectory.BACKUPS_FORMER
                + " and " + DataDirectory.BACKUP_WRITER;
        if (!present.isEmpty() && BucketLocations.compare(location, present) != Relation.DIFFERENT) {
            return "the continuous backup " + location + " may still have the value, unless it is the present backup "
                    + present + " under another name. If it is, " + forget;
        }
        boolean nested = !present.isEmpty() && BucketLocations.mayContain(location, present);
        return "the former continuous backup " + location + " gets no erasures from this database. " + IF_UNUSED
                + (nested ? "delete all of it except the present backup " + present : "delete it")
                + ", once a newer backup works. Then " + forget;
    }
}
