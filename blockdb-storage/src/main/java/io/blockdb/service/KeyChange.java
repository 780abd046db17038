package io.blockdb.service;

import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRotation;
import java.io.IOException;

/** The ways to change the signing key of a ledger. */
public enum KeyChange {
    /** As {@link BlockDb#prepareKey}. */
    PREPARE,
    /** As {@link BlockDb#rotateKey(String)}. */
    ROTATE,
    /** As {@link BlockDb#replaceLostKey(String)}. */
    REPLACE_LOST;

    /** Makes the change, and records its author with the entries of the keys. */
    public KeyRotation apply(BlockDb db, String author) throws IOException {
        return switch (this) {
            case PREPARE -> db.prepareKey(author);
            case ROTATE -> db.rotateKey(author);
            case REPLACE_LOST -> db.replaceLostKey(author);
        };
    }
}
