package io.blockdb.client;

/**
 * The definition of a secondary index, and its build progress on the server that responded.
 *
 * @param table the indexed table
 * @param name the name of the index
 * @param fields the indexed JSON fields, such as {@code customer.id, date:desc}
 * @param unique whether no two keys may have the same values in these fields
 * @param indexed the number of ledger entries that the index has processed, including those of other tables. The index
 *     is up to date when this equals {@code entries}
 * @param entries the number of entries in the ledger
 * @param bytes the size of the index on disk, in bytes
 */
public record Index(String table, String name, String fields, boolean unique, long indexed, long entries, long bytes) {}
