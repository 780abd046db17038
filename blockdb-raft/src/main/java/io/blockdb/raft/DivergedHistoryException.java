package io.blockdb.raft;

import java.io.IOException;

/** No majority of the cluster can have this member's ledger. It serves and signs nothing any more. */
public final class DivergedHistoryException extends IOException {
    private static final long serialVersionUID = 1L;

    DivergedHistoryException(String differences) {
        super("the ledgers of this cluster differ: " + differences
                + ". No majority has the ledger of this member, so it"
                + " has stopped serving and signing. Keep its data directory, which is the evidence, and start it with an"
                + " empty one to have it join again. If all members have stopped, choose one for 'cluster recover'");
    }
}
