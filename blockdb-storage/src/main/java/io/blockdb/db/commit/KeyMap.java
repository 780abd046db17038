package io.blockdb.db.commit;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory map from table and key to a value, sorted by table and then by the key's unsigned bytes.
 *
 * <p>Threading: not thread-safe.
 */
public final class KeyMap<V> {
    private final Map<TableName, NavigableMap<byte[], V>> tables = new TreeMap<>();

    /** Receives the mappings of a {@link KeyMap}, ordered by table and key. */
    @FunctionalInterface
    public interface Visitor<V> {
        void visit(TableName table, byte[] key, V value) throws IOException;
    }

    public @Nullable V get(TableName table, byte[] key) {
        NavigableMap<byte[], V> keys = tables.get(table);
        return keys == null ? null : keys.get(key);
    }

    /** Sets the value of a key, or removes the key if the value is null. Returns the previous value. */
    public @Nullable V set(TableName table, byte[] key, @Nullable V value) {
        NavigableMap<byte[], V> keys = tables.computeIfAbsent(table, name -> new TreeMap<>(Arrays::compareUnsigned));
        return value == null ? keys.remove(key) : keys.put(key, value);
    }

    /**
     * Returns the mapping of a table's first key above {@code key}, or null if there is none. An empty key is less than
     * all others.
     */
    public Map.@Nullable Entry<byte[], V> after(TableName table, byte[] key) {
        NavigableMap<byte[], V> keys = tables.get(table);
        return keys == null ? null : keys.higherEntry(key);
    }

    /** Returns the mapping of a table's first key at or above {@code key}, or null if there is none. */
    public Map.@Nullable Entry<byte[], V> from(TableName table, byte[] key) {
        NavigableMap<byte[], V> keys = tables.get(table);
        return keys == null ? null : keys.ceilingEntry(key);
    }

    public void forEach(Visitor<V> visitor) throws IOException {
        for (Map.Entry<TableName, NavigableMap<byte[], V>> table : tables.entrySet()) {
            for (Map.Entry<byte[], V> key : table.getValue().entrySet()) {
                visitor.visit(table.getKey(), key.getKey(), key.getValue());
            }
        }
    }
}
