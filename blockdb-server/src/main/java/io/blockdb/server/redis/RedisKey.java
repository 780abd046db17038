package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.base.TableName;
import io.blockdb.proof.EntryLeaf;

/**
 * A key together with its table, usable as a map key. {@code latin} is the key decoded as ISO 8859-1, so each character
 * is one byte.
 */
record RedisKey(TableName table, String latin) implements Comparable<RedisKey> {
    /** The approximate memory of a map entry for a key, in addition to the key's own bytes. */
    static final int OVERHEAD = 160;

    static RedisKey of(TableName table, byte[] key) {
        return new RedisKey(table, new String(key, ISO_8859_1));
    }

    /** Returns whether the ledger can store a key of this length in bytes. */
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
