package io.blockdb.server.feed;

import io.blockdb.service.ErrorCode;

/** The feed refused a watcher, and sent no events. */
public final class WatchRefusedException extends Exception implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** The reason. */
    public enum Reason {
        /** The event id is malformed. */
        MALFORMED,
        /** The event id belongs to another ledger. */
        OTHER_LEDGER,
        /** The server's ledger ends before the requested position. */
        BEYOND_THE_END,
        /** The server's ledger has a different block where the event id says the watcher stopped. */
        OTHER_HISTORY,
        /** There are too many watchers. */
        TOO_MANY,
        /** The database is not open, or the server is stopping. */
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

    /** The reason, for programs. */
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
