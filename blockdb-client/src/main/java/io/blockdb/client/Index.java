package io.blockdb.client;

/**
 * A declared index, and how far the server that answered has built it.
 *
 * @param table its table
 * @param name its name
 * @param fields such as {@code customer.id, date:desc}
 * @param unique whether no two keys may have the same values in the fields
 * @param indexed how many entries of the ledger it has considered
 * @param entries how many entries the ledger has
 * @param bytes its size on disk
 */
public record Index(String table, String name, String fields, boolean unique, long indexed, long entries, long bytes) {}
