package io.blockdb.records;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a call to a {@link Ledger}, its {@link Records} or an {@link Outbox} fails. The {@link #reason} is the same
 * for an embedded database and a server. The cause, if there is one, is the underlying exception.
 */
public final class LedgerException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Why a call failed. Nothing was written, unless the reason is {@link #OUTCOME_UNKNOWN}. */
    public enum Reason {
        /**
         * A conditional write found that the record does not have the expected version. Read the record again before
         * retrying.
         */
        CONFLICT,
        /**
         * The call was rejected, for example because it violates a constraint or limit, or because a permission or
         * table is missing. Retrying does not help.
         */
        REFUSED,
        /**
         * The database cannot serve the call at present, for example because no server responds, the disk is full, or a
         * file is corrupt.
         */
        UNAVAILABLE,
        /**
         * The write may or may not have committed, or the server acknowledged it without a valid proof. Read the record
         * to find out.
         */
        OUTCOME_UNKNOWN,
        /** The server's response failed verification. This happens only with a client that has verifier keys. */
        UNPROVED,
        /** The application's encoder or decoder threw an exception or returned null. */
        CONVERSION
    }

    private final Reason reason;

    /** Creates an exception. This is public so that an application's tests can simulate failures. */
    public LedgerException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    /** Returns why the call failed. */
    public Reason reason() {
        return reason;
    }
}
