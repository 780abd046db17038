package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.db.TablePolicy;

/**
 * A line of an export that describes a table. The import creates the table if it is missing.
 *
 * @param line number of the line, from 1
 */
public record TableLine(long line, TableName table, TablePolicy policy, boolean erasable) implements InputLine {
    /** Follows the policy of an erasable table in CSV and TSV. */
    public static final String ERASABLE = " erasable";
}
