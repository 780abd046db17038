package io.blockdb.cli;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The source of the statements that an interactive session or a transaction script runs: a terminal, a pipe or a file.
 */
public interface CommandLines extends Closeable {
    /** Returns the next statement, which may span several lines, or null at the end of the input. */
    @Nullable
    String next() throws IOException;

    /**
     * Returns the position of the last statement for error messages, such as {@code line 7}. Returns an empty string if
     * the user typed the statement at a terminal.
     */
    String location();
}
