package io.blockdb.records;

import org.jspecify.annotations.Nullable;

/** A call has failed. The reason is the same for a directory and a server. The cause has the details of either. */
public final class LedgerException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Why a call has failed. Nothing was written, except perhaps with {@link #OUTCOME_UNKNOWN}. */
    public enum Reason {
        /** The record does not have the expected version. Read it, and decide again. */
        CONFLICT,
        /** A rule, a limit, a missing right or a missing table forbids the call. Repeating it does not help. */
        REFUSED,
        /** The database cannot do it now: for example, no server answers, the disk is full, or a file is damaged. */
        UNAVAILABLE,
        /** The write may have happened, or the server has confirmed it without a valid proof. Read the record. */
        OUTCOME_UNKNOWN,
        /** The server's answer has failed the check of a client with verifier keys. */
        UNPROVED,
        /** The encoder or the decoder has failed. */
        CONVERSION
    }

    private final Reason reason;

    /** Creates a failure, for example in the test of an application. */
    public LedgerException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    /** Why the call has failed. */
    public Reason reason() {
        return reason;
    }
}
