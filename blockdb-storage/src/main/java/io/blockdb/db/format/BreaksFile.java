package io.blockdb.db.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The format of the file {@code BREAKS}, which holds pending recording gaps ({@link Break}) until they are written to
 * the ledger. It is replaced atomically, and exists only while a gap is pending. Members send gaps to each other in the
 * same encoding.
 *
 * <p>There is one line of UTF-8 for each gap, oldest first:
 * <pre>
 *   CRC32C of the rest of the line, 8 hex digits | space | value of the entry | tab | author | \n
 * </pre>
 */
public final class BreaksFile {
    public static final String NAME = "BREAKS";
    static final String TEMPORARY_NAME = NAME + ".tmp";

    /** The most bytes that are read. BlockDB never writes a longer file. */
    private static final int LENGTH_MAX = 1 << 20;

    private static final Pattern LINE = Pattern.compile("([0-9a-f]{8}) (([^\t\n]+)\t([^\n]*))\n");

    private BreaksFile() {}

    /**
     * Reads the pending recording gaps in a ledger's directory. The list is empty if there is no file. After a crash,
     * some of the gaps may already be in the ledger.
     */
    public static List<Break> read(FileSystem fileSystem, Path root) throws IOException {
        Path path = root.resolve(NAME);
        if (!fileSystem.exists(path)) {
            return List.of();
        }
        try (ReadableFile file = fileSystem.openForReading(path)) {
            byte[] bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            int unused = file.read(0, bytes, 0, bytes.length); // The line checksums detect a short read.
            return decode(bytes);
        } catch (NoSuchFileException deletedByTheWriter) {
            return List.of();
        } catch (CorruptionException e) {
            throw new IOException(
                    path + " is damaged: " + e.reason() + ". It records a restore, a recovery or a stolen key. Move it"
                            + " away, and keep background_erasure off until you have checked the holds. Report a stolen key again",
                    e);
        }
    }

    /**
     * Adds a pending recording gap to a ledger's directory, unless the file already has it. No writer may have the
     * directory open.
     */
    public static void add(FileSystem fileSystem, Path root, Break added) throws IOException {
        List<Break> all = new ArrayList<>(read(fileSystem, root));
        if (all.stream().noneMatch(each -> each.key().equals(added.key()))) {
            all.add(added);
            write(fileSystem, root, all);
        }
    }

    /** Durably replaces the file with the given recording gaps, or deletes it if there are none. */
    public static void write(FileSystem fileSystem, Path root, List<Break> breaks) throws IOException {
        if (!breaks.isEmpty()) {
            byte[] bytes = encode(breaks);
            AtomicFileWriter.write(fileSystem, root, NAME, TEMPORARY_NAME, bytes, bytes.length);
        } else if (fileSystem.exists(root.resolve(NAME))) {
            fileSystem.delete(root.resolve(NAME));
            fileSystem.syncDirectory(root);
        }
    }

    public static byte[] encode(List<Break> breaks) {
        StringBuilder lines = new StringBuilder();
        for (Break each : breaks) {
            String text = new String(each.value(), UTF_8) + "\t" + each.author();
            lines.append(crc(text)).append(' ').append(text).append('\n');
        }
        return lines.toString().getBytes(UTF_8);
    }

    public static List<Break> decode(byte[] bytes) throws CorruptionException {
        String text = new String(bytes, UTF_8);
        List<Break> breaks = new ArrayList<>();
        Matcher line = LINE.matcher(text);
        for (int at = 0; at < text.length(); at = line.end()) {
            if (!line.region(at, text.length()).lookingAt() || !line.group(1).equals(crc(line.group(2)))) {
                throw new CorruptionException(
                        NAME, 0, bytes.length, "checksum mismatch in line " + (breaks.size() + 1));
            }
            breaks.add(Break.parse(line.group(3).getBytes(UTF_8), line.group(4)));
        }
        return breaks;
    }

    private static String crc(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(UTF_8));
        return String.format(Locale.ROOT, "%08x", crc.getValue());
    }
}
