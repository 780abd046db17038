package io.blockdb.imports.rows;

/** Converts the rows of a CSV or TSV file to operations or table definitions. */
interface RowMapping {
    /**
     * Converts the input's current row.
     *
     * @throws io.blockdb.text.UsageException if the row does not describe a valid write; the message names the invalid
     *     field
     */
    InputLine map(DelimitedInput row);
}
