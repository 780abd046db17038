package io.blockdb.cli;

import java.util.ArrayList;
import java.util.List;

/**
 * Splits a statement into words as a shell does. Whitespace separates words, and text in single quotes is literal. In
 * double quotes, a backslash escapes only a double quote or a backslash; outside quotes, it escapes any character. A
 * backslash before a newline joins the two lines. A statement that begins with {@code #} is a comment, and has no
 * words.
 */
public final class ShellWords {
    /**
     * A statement that has been split into words.
     *
     * @param words the words, with quotes and escapes removed
     * @param begins the index in {@code text} at which each word begins
     */
    public record Statement(String text, List<String> words, List<Integer> begins) {}

    /** Thrown if a statement ends inside a quote, or with a backslash. */
    public static final class IncompleteStatementException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final int index;

        IncompleteStatementException(String what, int index) {
            super(what);
            this.index = index;
        }

        /** Returns the index in the statement of the unclosed quote or the trailing backslash. */
        int place() {
            return index;
        }
    }

    private final String text;
    private final List<String> words = new ArrayList<>();
    private final List<Integer> begins = new ArrayList<>();
    private final StringBuilder word = new StringBuilder();
    private boolean inWord;
    private char quote;
    private int quoteIndex;

    private ShellWords(String text) {
        this.text = text;
    }

    /**
     * Returns the words of a statement.
     *
     * @throws IncompleteStatementException if the statement ends inside a quote, or with a backslash
     */
    public static List<String> split(String text) {
        return parse(text).words();
    }

    /**
     * Returns the words of a statement, with the index at which each begins.
     *
     * @throws IncompleteStatementException if the statement ends inside a quote, or with a backslash
     */
    public static Statement parse(String text) {
        return new ShellWords(text).run();
    }

    private Statement run() {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '\\' && quote != '\'') {
                i = escaped(i);
            } else if (quote != 0) {
                if (c == quote) {
                    quote = 0;
                } else {
                    word.append(c);
                }
            } else if (c == '\'' || c == '"') {
                begin(i);
                quote = c;
                quoteIndex = i;
            } else if (c == ' ' || c == '\t' || c == '\r' || c == '\n') {
                end();
            } else if (c == '#' && !inWord && words.isEmpty()) {
                break;
            } else {
                begin(i);
                word.append(c);
            }
        }
        if (quote != 0) {
            throw new IncompleteStatementException("the quote " + quote + " is not closed", quoteIndex);
        }
        end();
        return new Statement(text, words, begins);
    }

    /**
     * Consumes the backslash at index {@code at} and the character after it, and returns the index of that character.
     */
    private int escaped(int at) {
        if (at + 1 == text.length()) {
            throw new IncompleteStatementException("a backslash ends the line", at);
        }
        char next = text.charAt(at + 1);
        if (next == '\n') {
            return at + 1;
        }
        begin(at);
        if (quote == '"' && next != '"' && next != '\\') {
            word.append('\\');
        }
        word.append(next);
        return at + 1;
    }

    private void begin(int at) {
        if (!inWord) {
            begins.add(at);
            inWord = true;
        }
    }

    private void end() {
        if (inWord) {
            words.add(word.toString());
            word.setLength(0);
            inWord = false;
        }
    }
}
