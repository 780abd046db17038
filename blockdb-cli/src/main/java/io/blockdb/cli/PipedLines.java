package io.blockdb.cli;

import io.blockdb.imports.rows.LineInput;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * The lines of a pipe or a file, without a prompt and a history. A backslash at the end of a line joins the next line.
 * An open quote does not, because a forgotten quote would swallow the rest.
 */
final class PipedLines implements CommandLines {
    private final LineInput lines;
    private long first;

    PipedLines(InputStream in) {
        this.lines = new LineInput(in);
    }

    @Override
    public @Nullable String next() throws IOException {
        if (!lines.next()) {
            return null;
        }
        first = lines.number();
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
        return "line " + first;
    }

    /** Leaves standard input open: it is the process's. */
    @Override
    public void close() {}
}
