package io.blockdb.db.format;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Reads and writes the text files that list backups. Each line begins with the CRC32C of the rest of that line, so an
 * operator can delete a line without invalidating the others.
 */
public final class CheckedLines {
    /** The most bytes that are read. BlockDB never writes a longer file. */
    private static final int LENGTH_MAX = 16 << 20;

    private CheckedLines() {}

    /** Reads a file and {@linkplain #parse parses} its lines. Returns an empty list if the file does not exist. */
    public static <T> List<T> read(
            FileSystem fileSystem, Path root, String name, Pattern form, Function<Matcher, T> parser)
            throws IOException {
        Path path = root.resolve(name);
        if (!fileSystem.exists(path)) {
            return List.of();
        }
        try (ReadableFile file = fileSystem.openUncached(path)) {
            // Take the size from the open file, because a concurrent backup may replace the file at this path.
            byte[] bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            int length = Math.max(0, file.read(0, bytes, 0, bytes.length));
            return parse(name, Arrays.copyOf(bytes, length), form, parser);
        }
    }

    /**
     * Verifies the checksum of each line, and converts the line with {@code parser}.
     *
     * @param name the file's name, for error messages
     * @param form the pattern that a line must match after its checksum
     */
    public static <T> List<T> parse(String name, byte[] bytes, Pattern form, Function<Matcher, T> parser)
            throws CorruptionException {
        List<T> lines = new ArrayList<>();
        int begin = 0;
        for (int at = 0; at < bytes.length; at++) {
            if (bytes[at] != '\n') {
                continue;
            }
            String line = new String(bytes, begin, at - begin, StandardCharsets.UTF_8);
            Matcher rest = form.matcher(line.substring(line.indexOf(' ') + 1));
            if (!rest.matches() || !line.equals(withChecksum(rest.group()))) {
                throw new CorruptionException(name, begin, at - begin, "checksum mismatch in the line of a backup");
            }
            try {
                lines.add(parser.apply(rest));
            } catch (InvalidPathException e) {
                throw new CorruptionException(name, begin, at - begin, "not a path: " + e.getMessage(), e);
            }
            begin = at + 1;
        }
        if (begin < bytes.length) {
            throw new CorruptionException(name, begin, bytes.length - begin, "the last line is incomplete");
        }
        return lines;
    }

    /** Joins lines into the content of a file, and prefixes each with its checksum. */
    public static String text(Stream<String> lines) {
        return lines.map(line -> withChecksum(line) + "\n").collect(Collectors.joining());
    }

    /** Replaces a file atomically and durably. */
    public static void write(FileSystem fileSystem, Path root, String name, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        AtomicFileWriter.write(fileSystem, root, name, name + ".tmp", bytes, bytes.length);
    }

    private static String withChecksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return String.format(Locale.ROOT, "%08x %s", crc.getValue(), text);
    }

    /** Escapes the control characters and percent signs in a path as %XX, so that it fits on one line. */
    public static String escaped(String path) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < path.length(); i++) {
            char c = path.charAt(i);
            if (c == '%' || Character.isISOControl(c)) {
                text.append(String.format(Locale.ROOT, "%%%02X", (int) c));
            } else {
                text.append(c);
            }
        }
        return text.toString();
    }

    public static String unescaped(String text) {
        return Pattern.compile("%([0-9A-F]{2})")
                .matcher(text)
                .replaceAll(
                        match -> Matcher.quoteReplacement(String.valueOf((char) Integer.parseInt(match.group(1), 16))));
    }
}
