package io.blockdb.imports.xlsx;

/** What the text of a cell means. */
public enum CellKind {
    EMPTY,
    /** A text, a date or a time. */
    TEXT,
    /** A number that its format shows as a text. It has a decimal point, whatever the texts beside it have. */
    NUMBER_AS_TEXT,
    /** A JSON number. */
    NUMBER,
    /** {@code true} or {@code false}. */
    BOOLEAN,
    /** An error such as {@code #DIV/0!}. */
    ERROR,
    /** {@code =} and a formula whose result is not stored, or may be a placeholder. */
    UNCALCULATED
}
