package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.base.TableName;
import io.blockdb.proof.EntryLeaf;

/** A key of a table. The text has one character for each byte. */
record RedisKey(TableName table, String latin) implements Comparable<RedisKey> {
    /** About what a map takes for a key, beside its bytes. */
    static final int OVERHEAD = 160;

    static RedisKey of(TableName table, byte[] key) {
        return new RedisKey(table, new String(key, ISO_8859_1));
    }

    /** Whether a table can have a key of this length. */
    static boolean isPossible(int length) {
        return length > 0 && length <= EntryLeaf.KEY_LENGTH_MAX;
    }

    byte[] bytes() {
        return latin.getBytes(ISO_8859_1);
    }

    @Override
    public int compareTo(RedisKey other) {
        int byTable = table.compareTo(other.table);
        return byTable != 0 ? byTable : latin.compareTo(other.latin);
    }
}
