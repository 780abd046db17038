package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.db.TablePolicy;

/**
 * A line of an export that defines a table. The import creates the table if it does not exist.
 *
 * @param line the 1-based line number in the input
 */
public record TableLine(long line, TableName table, TablePolicy policy, boolean erasable) implements InputLine {
    /** The suffix that marks a table as erasable in CSV and TSV, where it follows the table's policy. */
    public static final String ERASABLE = " erasable";
}
