package io.blockdb.service;

import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRotation;
import java.io.IOException;

/** The ways to change the signing key of a ledger. */
public enum KeyChange {
    /** Adds the next key, while the old key keeps signing. See {@link BlockDb#prepareKey}. */
    PREPARE,
    /** Switches to a new key, and retires the old one. See {@link BlockDb#rotateKey(String)}. */
    ROTATE,
    /**
     * Adds a new key when no existing key can sign, and retires the old ones. See
     * {@link BlockDb#replaceLostKey(String)}.
     */
    REPLACE_LOST;

    /** Performs this key change on a database, and records {@code author} as the author of the resulting entries. */
    public KeyRotation apply(BlockDb db, String author) throws IOException {
        return switch (this) {
            case PREPARE -> db.prepareKey(author);
            case ROTATE -> db.rotateKey(author);
            case REPLACE_LOST -> db.replaceLostKey(author);
        };
    }
}
