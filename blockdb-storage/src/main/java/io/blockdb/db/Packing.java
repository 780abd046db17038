package io.blockdb.db;

import java.util.Locale;

/**
 * Selects whether sealed ledger segments are compressed (packed) in the background. Compression changes no record and
 * no proof. Release 0.4.0 and older ones cannot open a database that has a compressed segment.
 */
public enum Packing {
    /**
     * Uses the choice stored in the data directory. Compression is on for a new database, and for a new cluster member
     * whose leader compresses. It is off for a restored database, and for one created by release 0.4.0 or older.
     */
    AUTO,
    /** Enables compression, and stores that choice in the data directory. */
    ON,
    /**
     * Disables compression, and stores that choice in the data directory. Segments that are already compressed stay so.
     */
    OFF;

    /** Returns the name in lower case, as it is written in settings. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
