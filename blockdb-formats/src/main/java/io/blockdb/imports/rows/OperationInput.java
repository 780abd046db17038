package io.blockdb.imports.rows;

import java.io.Closeable;
import java.io.IOException;

/** The input of an import, line by line or row by row. */
public interface OperationInput extends Closeable {
    /** Goes to the next line or row that is not empty; false at the end. */
    boolean next() throws IOException;

    /** Number of the line, from 1. If the row has several lines, of the first one. */
    long line();

    /**
     * Returns what the line describes.
     *
     * @throws io.blockdb.text.UsageException if the line is malformed or cannot be written
     * @throws AmbiguousCellException if a cell can mean two things
     */
    InputLine read() throws IOException;

    /** How many bytes of the input end with this line. */
    long offset();

    /** How many lines of the input end in these bytes. */
    long linesEnded();

    /**
     * Continues after a line. Called before anything is read.
     *
     * @param offset what {@link #offset} returned for the line
     * @param lines what {@link #linesEnded} returned for the line
     */
    void skipTo(long offset, long lines) throws IOException;
}
