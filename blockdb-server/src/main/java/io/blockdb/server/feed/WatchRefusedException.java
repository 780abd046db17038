package io.blockdb.server.feed;

import io.blockdb.service.ErrorCode;

/**
 * Thrown if a change stream cannot start or resume at the requested position, or has no capacity for another watcher.
 */
public final class WatchRefusedException extends Exception implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** Why a watch was rejected. */
    public enum Reason {
        /** The event id is malformed. */
        MALFORMED,
        /** The event id belongs to another ledger. */
        OTHER_LEDGER,
        /** The server's ledger ends before the requested position. */
        BEYOND_THE_END,
        /** The server's ledger has a different block at the event id's position, so its history has diverged. */
        OTHER_HISTORY,
        /** The server already has the maximum number of watchers. */
        TOO_MANY,
        /** The database is not open, a shard is unavailable, or the server is stopping. */
        NOT_READY
    }

    private final Reason reason;

    WatchRefusedException(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    static WatchRefusedException notOpen() {
        return new WatchRefusedException(Reason.NOT_READY, "the database is not open: try again soon");
    }

    static WatchRefusedException malformedId() {
        return new WatchRefusedException(
                Reason.MALFORMED,
                "Last-Event-ID must be an id as sent by the server; to start at a sequence number, use from=SEQUENCE");
    }

    static WatchRefusedException noEntry(long from, long entries) {
        return new WatchRefusedException(
                Reason.BEYOND_THE_END,
                "there is no entry " + from + ": the ledger ends before sequence " + entries + "; use from=" + entries
                        + " or omit it to watch new entries");
    }

    /** Returns the machine-readable reason for the rejection. */
    public Reason reason() {
        return reason;
    }

    @Override
    public ErrorCode code() {
        return switch (reason) {
            case MALFORMED -> ErrorCode.INVALID;
            case OTHER_LEDGER, BEYOND_THE_END, OTHER_HISTORY -> ErrorCode.CONFLICT;
            case TOO_MANY -> ErrorCode.BUSY;
            case NOT_READY -> ErrorCode.UNAVAILABLE;
        };
    }
}
