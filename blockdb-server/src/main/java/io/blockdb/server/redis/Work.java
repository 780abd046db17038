package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Commands that take effect together: a single one, or those between {@code MULTI} and {@code EXEC}.
 *
 * @param calls the commands, in order
 * @param together whether the reply is an array with an element for each of them
 * @param watched for each key that must not have changed, the sequence of its revision, or -1 if it was absent
 * @param author who writes; empty: not known
 */
record Work(List<Call> calls, boolean together, Map<Key, Long> watched, String author) {
    /** A key of a table. The text has one character for each byte. */
    record Key(TableName table, String latin) implements Comparable<Key> {
        static Key of(TableName table, byte[] key) {
            return new Key(table, new String(key, StandardCharsets.ISO_8859_1));
        }

        byte[] bytes() {
            return latin.getBytes(StandardCharsets.ISO_8859_1);
        }

        @Override
        public int compareTo(Key other) {
            int byTable = table.compareTo(other.table);
            return byTable != 0 ? byTable : latin.compareTo(other.latin);
        }
    }

    /** A single command. */
    static Work of(Call call, String author) {
        return new Work(List.of(call), false, Map.of(), author);
    }

    boolean writes() {
        for (Call call : calls) {
            if (call.writes()) {
                return true;
            }
        }
        return false;
    }

    /** The keys that the commands may write, ordered, so that two clients never wait for one another. */
    List<Key> written() {
        if (calls.size() == 1 && calls.get(0).command().lastKey() == 1) {
            Call only = calls.get(0);
            return List.of(Key.of(only.table(), only.request().at(1)));
        }
        Map<Key, Boolean> keys = new TreeMap<>();
        for (Call call : calls) {
            if (call.writes()) {
                call.keys(key -> keys.put(Key.of(call.table(), key), true));
            }
        }
        return new ArrayList<>(keys.keySet());
    }
}
