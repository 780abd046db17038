package io.blockdb.imports.xlsx;

/** The type of a workbook cell, which determines how an import stores the cell's text. */
public enum CellKind {
    EMPTY,
    /** A string, a date or a time. It is stored as a JSON string. */
    TEXT,
    /**
     * A negative or fractional number in a cell that is formatted as text or as an identifier. Its decimal mark is
     * always a point, even if the text cells of its column use a decimal comma.
     */
    NUMBER_AS_TEXT,
    /** A number, whose text is valid in JSON. */
    NUMBER,
    /** A boolean, whose text is {@code true} or {@code false}. */
    BOOLEAN,
    /** A spreadsheet error such as {@code #DIV/0!}, or a date that is out of range. */
    ERROR,
    /**
     * A formula whose result is not stored, or may be a placeholder. The cell's text is {@code =} followed by the
     * formula.
     */
    UNCALCULATED
}
