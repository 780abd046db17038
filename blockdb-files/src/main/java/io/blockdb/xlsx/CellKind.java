package io.blockdb.xlsx;

/** What the text of a cell means. */
public enum CellKind {
    EMPTY,
    /** A text, a date or a time. */
    TEXT,
    /** A JSON number. */
    NUMBER,
    /** {@code true} or {@code false}. */
    BOOLEAN,
    /** An error such as {@code #DIV/0!}, or {@code =} and a formula that has no stored result. */
    ERROR
}
