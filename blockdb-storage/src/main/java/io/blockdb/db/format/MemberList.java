package io.blockdb.db.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code MEMBERS}, which holds the last known addresses of the members of a ledger's cluster. Each member
 * keeps it current, and backups include it, so that a restored server can contact those members before it replaces the
 * cluster.
 *
 * <p>The file is UTF-8, with the ledger's id on the first line and one address on each further line.
 *
 * @param ledgerId the ledger's id, in hex
 * @param addresses the host and Raft port of each member
 */
public record MemberList(String ledgerId, List<String> addresses) {
    public static final String FILE_NAME = "MEMBERS";

    static final String TEMPORARY_NAME = FILE_NAME + ".tmp";

    private static final int LENGTH_MAX = 64 << 10;
    private static final Pattern ADDRESS = Pattern.compile("(\\[[\\w:.%]+\\]|[\\w.-]+):[0-9]{1,5}");

    /** Reads the file {@code MEMBERS} in a directory. Returns null if there is none. */
    public static @Nullable MemberList read(FileSystem fileSystem, Path root) throws IOException {
        Path path = root.resolve(FILE_NAME);
        if (!fileSystem.exists(path)) {
            return null;
        }
        byte[] bytes = new byte[LENGTH_MAX];
        int length;
        try (ReadableFile file = fileSystem.openForReading(path)) {
            length = Math.max(0, file.read(0, bytes, 0, bytes.length));
        }
        List<String> lines = new String(bytes, 0, length, UTF_8).lines().toList();
        if (lines.size() < 2 || !lines.stream().skip(1).allMatch(ADDRESS.asMatchPredicate())) {
            String reason = "expected the id of the ledger, and then host:port on each line";
            throw new IOException(
                    path + " is damaged: " + reason + ". Delete the file if its cluster has stopped",
                    new CorruptionException(FILE_NAME, 0, length, reason));
        }
        return new MemberList(lines.get(0), lines.subList(1, lines.size()));
    }

    /** Atomically writes or replaces the file {@code MEMBERS} in a directory. */
    public void write(FileSystem fileSystem, Path root) throws IOException {
        byte[] bytes = (ledgerId + "\n" + String.join("\n", addresses) + "\n").getBytes(UTF_8);
        AtomicFileWriter.write(fileSystem, root, FILE_NAME, TEMPORARY_NAME, bytes, bytes.length);
    }

    /**
     * Copies the file {@code MEMBERS} between directories, if it exists. It is not parsed, so a corrupt file cannot
     * stop a backup or a restore.
     */
    public static void copy(FileSystem fileSystem, Path from, Path to) throws IOException {
        if (fileSystem.exists(from.resolve(FILE_NAME))) {
            new FileCopies(fileSystem).copy(from.resolve(FILE_NAME), to.resolve(FILE_NAME), false);
            fileSystem.syncDirectory(to);
        }
    }
}
