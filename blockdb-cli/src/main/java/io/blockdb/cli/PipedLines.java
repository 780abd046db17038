package io.blockdb.cli;

import io.blockdb.imports.rows.LineInput;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads statements from a pipe or a file, without a prompt or history. A trailing backslash continues a statement on
 * the next line. An unclosed quote does not, because a forgotten quote would swallow the remaining input.
 */
final class PipedLines implements CommandLines {
    private final LineInput lines;
    private long firstLineNumber;

    PipedLines(InputStream in) {
        this.lines = new LineInput(in);
    }

    @Override
    public @Nullable String next() throws IOException {
        if (!lines.next()) {
            return null;
        }
        firstLineNumber = lines.number();
        String statement = lines.text();
        while (isContinued(statement) && lines.next()) {
            statement = statement.stripTrailing() + "\n" + lines.text();
        }
        return statement;
    }

    private static boolean isContinued(String statement) {
        String text = statement.stripTrailing();
        try {
            ShellWords.split(text);
            return false;
        } catch (ShellWords.IncompleteStatementException e) {
            return e.place() == text.length() - 1 && text.endsWith("\\");
        }
    }

    @Override
    public String location() {
        return "line " + firstLineNumber;
    }

    /** Does nothing, because the input stream belongs to the caller and may be standard input. */
    @Override
    public void close() {}
}
