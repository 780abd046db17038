package io.blockdb.service;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.LockTimeoutException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.SearchLimitException;
import io.blockdb.db.WithheldException;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.locks.DeadlockException;
import java.util.List;
import java.util.Map;

/**
 * The protocol-independent categories of failure. Each interface (command line, HTTP, gRPC, Redis) maps them to its own
 * error codes in one switch.
 */
public enum ErrorCode {
    /** The request is not valid. */
    INVALID(false),
    /** Authentication failed: the caller is unknown, or its credentials are no longer valid. */
    UNAUTHORIZED(false),
    /** The caller lacks a required permission. */
    FORBIDDEN(false),
    /** The requested object, such as a key, table or snapshot, does not exist. */
    NOT_FOUND(false),
    /** A key in a write-once table already has a different value. */
    DUPLICATE_KEY(false),
    /** The request conflicts with the database's current state, or one of its preconditions failed. */
    CONFLICT(false),
    /** The transaction was aborted to resolve or prevent a deadlock. */
    DEADLOCK(true),
    /** Another transaction holds the lock on a key, and did not release it in time. */
    LOCKED(true),
    /** The requested value was erased. */
    ERASED(false),
    /** The request exceeds a limit. */
    TOO_LARGE(false),
    /** Other requests are using a resource that this request needs, such as memory. */
    BUSY(true),
    /** The database currently accepts no writes. */
    READ_ONLY(true),
    /** The server is temporarily unable to handle the request. */
    UNAVAILABLE(true),
    /** The cluster currently has no Raft leader. */
    NO_LEADER(true),
    /** A read exceeded its time limit. */
    DEADLINE(false),
    /** A write may or may not have been committed. */
    OUTCOME_UNKNOWN(false),
    /** The disk is nearly full. */
    DISK_FULL(false),
    /** A database file is corrupt. */
    DAMAGED(false),
    /** Any other failure. */
    INTERNAL(false);

    /** Implemented by exceptions that supply their own error code. */
    public interface Source {
        /** Returns the error code of this exception. */
        ErrorCode code();
    }

    /** The error codes of exception classes. The first match wins, so a subclass must precede its superclass. */
    private static final List<Map.Entry<Class<?>, ErrorCode>> OF_CLASSES = List.of(
            Map.entry(DeadlockException.class, DEADLOCK),
            Map.entry(LockTimeoutException.class, LOCKED),
            Map.entry(ErasedException.class, ERASED),
            Map.entry(WithheldException.class, FORBIDDEN),
            Map.entry(SearchLimitException.class, TOO_LARGE),
            Map.entry(OutcomeUnknownException.class, OUTCOME_UNKNOWN),
            Map.entry(ReadOnlyException.class, READ_ONLY),
            Map.entry(DiskFullException.class, DISK_FULL),
            Map.entry(CheckpointPendingException.class, UNAVAILABLE),
            Map.entry(CannotSignException.class, CONFLICT),
            Map.entry(BackupRefusedException.class, CONFLICT),
            Map.entry(CorruptionException.class, DAMAGED),
            Map.entry(IllegalArgumentException.class, INVALID));

    private final boolean retrySafe;

    ErrorCode(boolean retrySafe) {
        this.retrySafe = retrySafe;
    }

    /** Returns whether a request that failed with this code had no effect, and may succeed if it is retried soon. */
    public boolean retrySafe() {
        return retrySafe;
    }

    /** Returns the error code of a failure, after unwrapping it from a future's exception if necessary. */
    public static ErrorCode of(Throwable thrown) {
        Throwable failure = Task.cause(thrown);
        if (failure instanceof Source source) {
            return source.code();
        }
        if (failure instanceof RefusedException refused) {
            return switch (refused.reason()) {
                case DUPLICATE_KEY -> DUPLICATE_KEY;
                case LOCKED -> LOCKED;
                case KEY_TWICE, EXPIRED, INVALID, NOT_VERSIONED, RULE_VIOLATED -> INVALID;
                case KEY_ABSENT, NO_SUCH_TABLE, NO_SUCH_INDEX, NO_SUCH_HOLD, NO_SUCH_PRINCIPAL -> NOT_FOUND;
                default -> CONFLICT;
            };
        }
        return OF_CLASSES.stream()
                .filter(known -> known.getKey().isInstance(failure))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(INTERNAL);
    }
}
