package io.blockdb.db;

import io.blockdb.base.TableName;

/**
 * The properties of a table.
 *
 * @param name the table's name
 * @param policy whether the table is write-once or versioned
 * @param erasable whether new values are stored with a salt, which is required to erase them later
 * @param declared whether the table was created explicitly. A table that exists only because it was written to is
 *     write-once and not erasable
 */
public record TableInfo(TableName name, TablePolicy policy, boolean erasable, boolean declared) {}
