package io.blockdb.cli;

import java.util.ArrayList;
import java.util.List;

/**
 * Rewraps help text to a given width, regardless of its line breaks in the source code.
 *
 * <p>Unindented lines form a paragraph, which ends at an empty line or after a line that ends with a colon. An indented
 * line is an example or a two-column row. A line that is indented by 12 or more spaces continues the preceding example
 * or row.
 */
final class HelpLines {
    /**
     * The width of help footers, in columns. Manual pages indent the same text, and must still fit an 80-column
     * terminal.
     */
    static final int WIDTH = 72;

    private static final int CONTINUATION_INDENT = 12;
    private static final int COLUMN_MAX = 40;
    private static final String WRAP_INDENT = "      ";

    private final int width;
    private final List<String> fitted = new ArrayList<>();
    private String pending = "";

    private HelpLines(int width) {
        this.width = width;
    }

    static List<String> fit(List<String> lines, int width) {
        HelpLines help = new HelpLines(width);
        for (String line : lines) {
            help.add(line);
        }
        help.end();
        return help.fitted;
    }

    private void add(String line) {
        boolean row = pending.startsWith(" ");
        boolean continues = row ? indent(line) >= CONTINUATION_INDENT : !line.startsWith(" ") && !pending.endsWith(":");
        if (!pending.isEmpty() && !line.isEmpty() && continues) {
            pending += " " + line.strip();
            return;
        }
        end();
        pending = line;
        if (line.isEmpty()) {
            fitted.add("");
        }
    }

    private void end() {
        if (pending.isEmpty()) {
            return;
        }
        int column = secondColumn(pending);
        if (pending.length() <= width) {
            fitted.add(pending);
        } else if (!pending.startsWith(" ")) {
            wrap("", pending, "", "");
        } else if (column < 0) {
            wrap("", pending, WRAP_INDENT, " \\");
        } else if (column > COLUMN_MAX) {
            fitted.add(pending.substring(0, column).stripTrailing());
            wrap(WRAP_INDENT, pending.substring(column), WRAP_INDENT, "");
        } else {
            wrap(pending.substring(0, column), pending.substring(column), " ".repeat(column), "");
        }
        pending = "";
    }

    /**
     * Wraps a string at spaces outside double quotes, and adds the resulting lines to the output.
     *
     * @param firstPrefix begins the first line
     * @param nextPrefix begins each further line
     * @param continuationMark ends each line except the last
     */
    private void wrap(String firstPrefix, String text, String nextPrefix, String continuationMark) {
        String remaining = firstPrefix + text;
        int begin = Math.max(firstPrefix.length(), indent(remaining));
        while (remaining.length() > width) {
            int space = lastSpace(remaining, begin, width - continuationMark.length());
            if (space < 0) {
                break;
            }
            fitted.add(remaining.substring(0, space) + continuationMark);
            remaining = nextPrefix + remaining.substring(space + 1);
            begin = nextPrefix.length();
        }
        fitted.add(remaining);
    }

    private static int lastSpace(String text, int begin, int end) {
        int last = -1;
        boolean quoted = false;
        for (int i = begin; i <= end && i < text.length(); i++) {
            quoted ^= text.charAt(i) == '"';
            if (text.charAt(i) == ' ' && !quoted) {
                last = i;
            }
        }
        return last;
    }

    private static int indent(String line) {
        return line.length() - line.stripLeading().length();
    }

    /**
     * Returns the index at which a row's second column begins, after the first gap of two or more spaces; -1 if there
     * is no such gap.
     */
    private static int secondColumn(String line) {
        int gap = line.indexOf("  ", indent(line));
        return gap < 0 ? -1 : gap + indent(line.substring(gap));
    }
}
