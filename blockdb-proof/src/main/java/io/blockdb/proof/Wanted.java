package io.blockdb.proof;

import io.blockdb.base.Internal;

/**
 * What the checkpoint of a proof should carry.
 *
 * @param witnessed cosignatures
 * @param stamped a time stamp
 * @hidden
 */
@Internal
public record Wanted(boolean witnessed, boolean stamped) {
    /** Only the ledger's own signatures. */
    public static final Wanted NOTHING = new Wanted(false, false);

    /** Whether anything is wanted. */
    public boolean any() {
        return witnessed || stamped;
    }
}
