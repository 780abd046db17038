package io.blockdb.service;

/** Selects how much of an entry a read returns. Each level includes the previous ones, and costs more. */
public enum EntryDetail {
    /** Only the entry's key and sequence. This level is only for listing keys. */
    KEY,
    /** Also the entry's value. */
    VALUE,
    /** Also the height, hash and timestamp of the block that contains the entry. */
    PLACE,
    /** Also the entry's author. */
    AUTHOR;

    /** Returns whether this level includes everything that {@code other} does. */
    public boolean has(EntryDetail other) {
        return compareTo(other) >= 0;
    }
}
