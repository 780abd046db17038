package io.blockdb.cli.backend;

import io.blockdb.base.TableName;
import java.util.List;

/**
 * The names of the tables that the user can see, fetched before a write. They include every existing table that the
 * user may write to.
 *
 * @param implicitTables whether a write to an unknown table creates that table
 */
public record TableListing(List<TableName> names, boolean implicitTables) {
    /** The listing for a database that does not exist yet: only the default table, with implicit creation allowed. */
    public static final TableListing OF_NEW_DATABASE = new TableListing(List.of(TableName.DEFAULT), true);
}
