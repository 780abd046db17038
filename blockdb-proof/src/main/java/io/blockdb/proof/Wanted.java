package io.blockdb.proof;

import io.blockdb.base.Internal;

/**
 * The third-party attestations that a client requests on the checkpoint of a proof.
 *
 * @param witnessed whether witness cosignatures are requested
 * @param stamped whether an RFC 3161 time stamp is requested
 * @hidden
 */
@Internal
public record Wanted(boolean witnessed, boolean stamped) {
    /** Requests only the ledger's own signatures. */
    public static final Wanted NOTHING = new Wanted(false, false);

    /** Returns whether cosignatures or a time stamp are requested. */
    public boolean any() {
        return witnessed || stamped;
    }
}
