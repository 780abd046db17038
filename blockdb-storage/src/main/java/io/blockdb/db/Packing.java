package io.blockdb.db;

import java.util.Locale;

/**
 * Whether a database packs the full segments of its ledger in the background, which makes them smaller and changes no
 * record or proof. Release 0.4.0 and older ones cannot open a database with a packed segment.
 */
public enum Packing {
    /** As the data directory remembers. A database packs where it was created, unless release 0.4.0 or an older one did that. */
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
