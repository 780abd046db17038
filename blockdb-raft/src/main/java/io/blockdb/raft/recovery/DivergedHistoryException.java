package io.blockdb.raft.recovery;

import java.io.IOException;

/**
 * Signals that this member's ledger has diverged, and cannot be that of a majority. The member no longer serves or
 * signs.
 */
public final class DivergedHistoryException extends IOException {
    private static final long serialVersionUID = 1L;

    public DivergedHistoryException(String differences) {
        super("the ledgers of this cluster differ: " + differences
                + ". No majority has the ledger of this member, so it has stopped serving and signing. "
                + ForkRecords.ADVICE);
    }
}
