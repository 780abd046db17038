package io.blockdb.text;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The arguments that a launcher for Windows hands over in a variable. {@code java.exe} would expand wildcards, and
 * replace characters outside the system's code page, so that {@code put} would store another value than it was given.
 */
public final class WindowsArguments {
    /** The variable with the command line, without the program's name. */
    public static final String VARIABLE = "_BLOCKDB_ARGUMENTS";

    private WindowsArguments() {}

    /** The arguments of {@code main}, or those of the variable if there are none. */
    public static String[] orElse(String[] given) {
        String line = given.length == 0 ? System.getenv(VARIABLE) : null;
        return line == null ? given : split(line).toArray(new String[0]);
    }

    /** Splits as Microsoft's C library does. Backslashes are escapes only before a quote. */
    static List<String> split(String line) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        boolean begun = false;
        boolean quoted = false;
        int backslashes = 0;
        int at = 0;
        while (at < line.length()) {
            char c = line.charAt(at++);
            boolean separates = !quoted && (c == ' ' || c == '\t');
            if (c == '"') {
                word.setLength(word.length() - (backslashes + 1) / 2);
                if (backslashes % 2 == 1) {
                    word.append(c);
                } else if (quoted && line.startsWith("\"", at)) {
                    word.append(line.charAt(at++));
                } else {
                    quoted = !quoted;
                }
            } else if (!separates) {
                word.append(c);
            } else if (begun) {
                words.add(word.toString());
                word.setLength(0);
            }
            begun = !separates;
            backslashes = c == '\\' ? backslashes + 1 : 0;
        }
        if (begun) {
            words.add(word.toString());
        }
        return words;
    }

    /** The value of the variable for these arguments. */
    public static String join(List<String> words) {
        return words.stream()
                .map(word -> '"' + word.replaceAll("(\\\\+)(?=\"|\\z)", "$1$1").replace("\"", "\\\"") + '"')
                .collect(Collectors.joining(" "));
    }
}
