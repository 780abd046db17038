package io.blockdb.imports.rows;

/** The parsed form of one input line or row: a put or delete, a table definition, or a line to skip. */
public sealed interface InputLine permits OperationLine, TableLine, SkippedLine {
    /**
     * Returns the 1-based line number in the input. For a row that spans several lines, this is the number of the
     * first.
     */
    long line();
}
