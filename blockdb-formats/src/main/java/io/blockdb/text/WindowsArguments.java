package io.blockdb.text;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Passes command-line arguments from a Windows launcher through an environment variable. {@code java.exe} would expand
 * wildcards, and replace characters outside the system's code page, so that {@code put} would store a different value
 * from the one given.
 */
public final class WindowsArguments {
    /** The environment variable that holds the command line, without the program's name. */
    public static final String VARIABLE = "_BLOCKDB_ARGUMENTS";

    private WindowsArguments() {}

    /**
     * Returns the arguments of {@code main}. If there are none and {@link #VARIABLE} is set, returns the arguments in
     * that variable.
     */
    public static String[] orElse(String[] given) {
        String line = given.length == 0 ? System.getenv(VARIABLE) : null;
        return line == null ? given : split(line).toArray(new String[0]);
    }

    /**
     * Splits a command line into arguments by the rules of Microsoft's C runtime. Backslashes are escapes only before a
     * quote.
     */
    static List<String> split(String line) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        boolean inWord = false;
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
            } else if (inWord) {
                words.add(word.toString());
                word.setLength(0);
            }
            inWord = !separates;
            backslashes = c == '\\' ? backslashes + 1 : 0;
        }
        if (inWord) {
            words.add(word.toString());
        }
        return words;
    }

    /** Quotes and joins arguments into a value for {@link #VARIABLE}. This is the inverse of {@link #split}. */
    public static String join(List<String> words) {
        return words.stream()
                .map(word -> '"' + word.replaceAll("(\\\\+)(?=\"|\\z)", "$1$1").replace("\"", "\\\"") + '"')
                .collect(Collectors.joining(" "));
    }
}
