package io.blockdb.db;

import java.io.IOException;

/**
 * Thrown by a read-only database whose index is missing or too far behind the ledger. Open the database once for
 * writing to update the index. Verification and {@link BlockDb#ledgerEntries} work without it.
 */
public final class IndexBehindException extends IOException {
    private static final long serialVersionUID = 1L;

    public IndexBehindException(String message) {
        super(message);
    }
}
