package io.blockdb.cli;

import io.blockdb.cli.output.TerminalWidth;
import io.blockdb.text.Text;

/** Shows where in a statement something is wrong. */
public final class ErrorCaret {
    private ErrorCaret() {}

    /**
     * Returns the line of the statement that contains the place, and below it a caret under the place.
     *
     * @param before text to print before the line, such as its number
     * @param place an index in the statement, or its length for the end
     */
    public static String under(String before, String statement, int place) {
        int begin = statement.lastIndexOf('\n', place - 1) + 1;
        int end = statement.indexOf('\n', place);
        String line = statement.substring(begin, end < 0 ? statement.length() : end);
        String left = Text.printable(statement.substring(begin, place));
        return before + Text.printable(line.stripTrailing()) + "\n"
                + " ".repeat(TerminalWidth.of(before) + TerminalWidth.of(left)) + "^";
    }
}
