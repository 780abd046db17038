package io.blockdb.imports.rows;

/** Converts rows to operations and tables. */
interface RowMapping {
    /**
     * Converts the current row.
     *
     * @throws io.blockdb.text.UsageException if the row cannot be written; the message names the wrong field
     */
    InputLine map(DelimitedInput row);
}
