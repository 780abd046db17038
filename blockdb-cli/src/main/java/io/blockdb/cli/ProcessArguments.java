package io.blockdb.cli;

import io.blockdb.base.Utf8;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the process's arguments as the user typed them. The JVM decodes arguments with the locale's encoding, and
 * replaces undecodable bytes with U+FFFD: under {@code LANG=C} everything that is not ASCII, otherwise everything that
 * is not UTF-8. Such replacement characters must not end up in a database.
 */
final class ProcessArguments {
    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

    private ProcessArguments() {}

    /**
     * Returns the original arguments, or null if one of them is not valid UTF-8. If the system does not provide the
     * original bytes, returns the arguments as the JVM decoded them.
     */
    static String @Nullable [] restore(String[] decoded) {
        boolean hasReplacementCharacter = false;
        for (String argument : decoded) {
            hasReplacementCharacter |= argument.indexOf('\ufffd') >= 0;
        }
        if (!hasReplacementCharacter) {
            return decoded;
        }
        byte[] line;
        try {
            line = Files.readAllBytes(COMMAND_LINE);
        } catch (IOException e) {
            return decoded;
        }
        return restore(decoded, line);
    }

    /**
     * Extracts the arguments from a raw command line, in which each word ends with a zero byte and the arguments are
     * the last words. Returns null if an argument is not valid UTF-8, and {@code decoded} if the line has too few
     * words.
     */
    static String @Nullable [] restore(String[] decoded, byte[] line) {
        List<String> words = new ArrayList<>();
        int begin = 0;
        for (int i = 0; i < line.length; i++) {
            if (line[i] == 0) {
                words.add(Utf8.decode(line, begin, i - begin));
                begin = i + 1;
            }
        }
        if (words.size() < decoded.length) {
            return decoded;
        }
        List<String> given = words.subList(words.size() - decoded.length, words.size());
        return given.contains(null) ? null : given.toArray(new String[0]);
    }
}
