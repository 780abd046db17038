package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.proof.EntryLeaf;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Selects the entries that a change stream watcher receives: those of one key, a key prefix, one table, a list of
 * tables, or all user tables.
 *
 * <p>Threading: immutable; the factory methods copy their arrays.
 */
public final class WatchFilter {
    private final Set<TableName> listed;
    private final @Nullable TableName table;
    private final byte @Nullable [] key;
    private final byte @Nullable [] prefix;

    WatchFilter(@Nullable TableName table, byte @Nullable [] key, byte @Nullable [] prefix) {
        this(Set.of(), table, key, prefix);
    }

    private WatchFilter(
            Set<TableName> listed, @Nullable TableName table, byte @Nullable [] key, byte @Nullable [] prefix) {
        this.listed = listed;
        this.table = table;
        this.key = key;
        this.prefix = prefix;
    }

    /** Returns a filter for the entries of one key. */
    public static WatchFilter ofKey(TableName table, byte[] key) {
        return new WatchFilter(table, key.clone(), null);
    }

    /** Returns a filter for the entries whose keys begin with a prefix. An empty prefix selects the whole table. */
    public static WatchFilter ofPrefix(TableName table, byte[] prefix) {
        return prefix.length == 0 ? ofTable(table) : new WatchFilter(table, null, prefix.clone());
    }

    /** Returns a filter for all entries of a table. */
    public static WatchFilter ofTable(TableName table) {
        return new WatchFilter(table, null, null);
    }

    /** Returns a filter for all entries of all tables except the system tables. */
    public static WatchFilter ofAllTables() {
        return new WatchFilter(null, null, null);
    }

    /** Returns a filter for all entries of one or more tables, which may include system tables. */
    public static WatchFilter ofTables(List<TableName> tables) {
        return new WatchFilter(Set.copyOf(tables), null, null, null);
    }

    /** Returns the tables that were passed to {@link #ofTables}; empty for any other kind of filter. */
    Set<TableName> listed() {
        return listed;
    }

    /** Returns the tables that this filter names, singly or in a list; empty if it selects all user tables. */
    Set<TableName> named() {
        return table == null ? listed : Set.of(table);
    }

    /** Returns the filter's single table; null if it selects a list of tables, or all tables. */
    public @Nullable TableName table() {
        return table;
    }

    /** Returns the filter's single key, which must not be modified; null if the filter is not for one key. */
    public byte @Nullable [] key() {
        return key;
    }

    /** Returns the filter's key prefix; null if it has none. */
    byte @Nullable [] prefix() {
        return prefix;
    }

    /**
     * Returns whether this filter matches the entry that a Merkle leaf describes.
     *
     * @param array the block's bytes, to which the leaf's key offset refers
     */
    boolean takes(EntryLeaf leaf, byte[] array) {
        TableName only = table;
        if (only == null) {
            return takesTable(leaf.table());
        }
        return leaf.isOf(only) && takesKey(array, leaf.keyOffset(), leaf.keyLength());
    }

    /** Returns whether this filter matches an entry. */
    boolean takes(FeedEntry entry) {
        return table == null
                ? takesTable(entry.table())
                : table.equals(entry.table()) && takesKey(entry.key(), 0, entry.key().length);
    }

    private boolean takesTable(TableName name) {
        return listed.isEmpty() ? !name.isSystem() : listed.contains(name);
    }

    private boolean takesKey(byte[] array, int from, int length) {
        byte[] exact = key;
        if (exact != null) {
            return Arrays.equals(exact, 0, exact.length, array, from, from + length);
        }
        byte[] begin = prefix;
        return begin == null
                || (length >= begin.length && Arrays.equals(begin, 0, begin.length, array, from, from + begin.length));
    }
}
