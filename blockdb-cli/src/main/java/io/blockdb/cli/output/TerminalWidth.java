package io.blockdb.cli.output;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/** Measures the width of the terminal and the display width of strings, in columns. */
public final class TerminalWidth {
    private static final int DEFAULT = 80;

    private TerminalWidth() {}

    /** Returns the terminal's width in columns, or 0 if standard output is not a terminal. */
    public static int of(Streams streams) {
        return streams.outIsTerminal() ? columns(streams) : 0;
    }

    /**
     * Returns the terminal's width in columns: from the variable {@code COLUMNS} if that is set, otherwise from
     * {@code stty}.
     */
    static int columns(Streams streams) {
        int set = number(streams.variable("COLUMNS"));
        return set > 0 ? set : detect();
    }

    /** Runs {@code stty} to get the terminal's width, which Java cannot read itself. Returns 80 if that fails. */
    private static int detect() {
        try {
            Process process = new ProcessBuilder("stty", "size")
                    .redirectInput(new File("/dev/tty"))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (InputStream answer = process.getInputStream()) {
                String[] rowsColumns = new String(answer.readAllBytes(), StandardCharsets.US_ASCII)
                        .strip()
                        .split(" ");
                int columns = rowsColumns.length == 2 ? number(rowsColumns[1]) : 0;
                return columns > 0 ? columns : DEFAULT;
            }
        } catch (IOException e) {
            return DEFAULT;
        }
    }

    private static int number(String text) {
        return text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
    }

    /**
     * Returns the display width of a string. East Asian characters and emoji take two columns, and combining marks
     * none.
     */
    public static int of(String text) {
        int width = 0;
        for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
            width += of(text.codePointAt(i));
        }
        return width;
    }

    /** Returns the string if it fits the given number of columns, and otherwise truncates it with an ellipsis. */
    public static String cut(String text, int columns) {
        if (2 * text.length() <= columns || of(text) <= columns) {
            return text;
        }
        int width = 0;
        int end = 0;
        while (end < text.length()) {
            int codePoint = text.codePointAt(end);
            width += of(codePoint);
            if (width > columns - 1) {
                break;
            }
            end += Character.charCount(codePoint);
        }
        return text.substring(0, end) + "…";
    }

    private static int of(int codePoint) {
        if (codePoint < 0x300) {
            return 1;
        }
        int type = Character.getType(codePoint);
        if (type == Character.NON_SPACING_MARK || type == Character.ENCLOSING_MARK || type == Character.FORMAT) {
            return 0;
        }
        boolean wide = (codePoint >= 0x1100 && codePoint <= 0x115f)
                || (codePoint >= 0x2e80 && codePoint <= 0xa4cf)
                || (codePoint >= 0xac00 && codePoint <= 0xd7a3)
                || (codePoint >= 0xf900 && codePoint <= 0xfaff)
                || (codePoint >= 0xfe30 && codePoint <= 0xfe6f)
                || (codePoint >= 0xff00 && codePoint <= 0xff60)
                || (codePoint >= 0x1f300 && codePoint <= 0x1faff)
                || (codePoint >= 0x20000 && codePoint <= 0x3fffd);
        return wide ? 2 : 1;
    }
}
