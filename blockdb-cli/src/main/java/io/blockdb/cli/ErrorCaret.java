package io.blockdb.cli;

import io.blockdb.cli.output.TerminalWidth;
import io.blockdb.text.Text;

/** Marks the position of an error in a statement with a caret (^). */
public final class ErrorCaret {
    private ErrorCaret() {}

    /**
     * Returns two lines: the line of the statement that contains the error, and a caret under the error's position.
     *
     * @param prefix text to print before the line, such as its line number
     * @param errorIndex the error's character index in the statement, or the statement's length to mark its end
     */
    public static String under(String prefix, String statement, int errorIndex) {
        int begin = statement.lastIndexOf('\n', errorIndex - 1) + 1;
        int end = statement.indexOf('\n', errorIndex);
        String line = statement.substring(begin, end < 0 ? statement.length() : end);
        String left = Text.printable(statement.substring(begin, errorIndex));
        return prefix + Text.printable(line.stripTrailing()) + "\n"
                + " ".repeat(TerminalWidth.of(prefix) + TerminalWidth.of(left)) + "^";
    }
}
