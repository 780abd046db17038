package io.blockdb.raft.recovery;

import java.io.IOException;

/** No majority of the cluster can have this member's ledger. It serves and signs nothing any more. */
public final class DivergedHistoryException extends IOException {
    private static final long serialVersionUID = 1L;

    public DivergedHistoryException(String differences) {
        super("the ledgers of this cluster differ: " + differences
                + ". No majority has the ledger of this member, so it has stopped serving and signing. "
                + ForkRecords.ADVICE);
    }
}
