package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.erasure.ErasureWarnings;

/** Lets the server use the storage engine's wording for warnings that copies of an erased Redis value may remain. */
public final class RedisCopies {
    private RedisCopies() {}

    /** Returns whether a table is one in which the Redis protocol stores its keys. */
    public static boolean arePossibleIn(TableName table) {
        return ErasureWarnings.isOfRedis(table);
    }

    /** Returns the warning that another key may have received a copy of the erased value through a {@code RENAME}. */
    public static String warning(byte[] key) {
        return ErasureWarnings.ofRenamed(key, -1);
    }
}
