package io.blockdb.imports.rows;

/** What a line or row of the input describes: an operation, a table, or something else. */
public sealed interface InputLine permits OperationLine, TableLine, SkippedLine {
    /** Number of the line, from 1. If the row has several lines, of the first one. */
    long line();
}
