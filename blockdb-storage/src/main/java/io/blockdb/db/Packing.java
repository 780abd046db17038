package io.blockdb.db;

import java.util.Locale;

/**
 * Whether a database packs the full segments of its ledger in the background, which makes them smaller and changes no
 * record or proof. Release 0.4.0 and older ones cannot open a database with a packed segment.
 */
public enum Packing {
    /**
     * Uses the choice stored in the data directory. Packing is on for a new database, and for a new cluster member
     * whose leader packs. It is off for a restored database, and for one created by release 0.4.0 or older.
     */
    AUTO,
    /** It packs, and the directory remembers that. */
    ON,
    /** It packs no further segment, and the directory remembers that. Packed segments stay packed. */
    OFF;

    /** The word in the settings. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
