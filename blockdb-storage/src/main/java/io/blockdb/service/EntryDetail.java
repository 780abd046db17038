package io.blockdb.service;

/** How much of an entry is read. Each constant includes those before it, and costs more. */
public enum EntryDetail {
    /** Its key and its sequence. Only for listings. */
    KEY,
    /** Its value. */
    VALUE,
    /** Its block. */
    PLACE,
    /** Its author. */
    AUTHOR;

    /** Whether this includes another detail. */
    public boolean has(EntryDetail other) {
        return compareTo(other) >= 0;
    }
}
