package io.blockdb.imports.rows;

import java.io.Closeable;
import java.io.IOException;

/** A cursor over the parsed lines or rows of an import's input, independent of the file format. */
public interface OperationInput extends Closeable {
    /** Advances to the next non-empty line or row. Returns false at the end of the input. */
    boolean next() throws IOException;

    /**
     * Returns the 1-based number of the current line. For a row that spans several lines, this is the number of the
     * first.
     */
    long line();

    /**
     * Parses the current line into an operation, a table definition or a line to skip.
     *
     * @throws io.blockdb.text.UsageException if the line is malformed, or does not describe a valid write
     * @throws AmbiguousCellException if a cell has two possible meanings
     */
    InputLine read() throws IOException;

    /** Returns the byte offset in the input just after the current line. */
    long offset();

    /** Returns the number of input lines that end at or before {@link #offset}. */
    long linesEnded();

    /**
     * Skips to just after a line that an earlier run has read, to resume an import. Must be called before anything is
     * read.
     *
     * @param offset the result of {@link #offset} for that line
     * @param lines the result of {@link #linesEnded} for that line
     */
    void skipTo(long offset, long lines) throws IOException;
}
