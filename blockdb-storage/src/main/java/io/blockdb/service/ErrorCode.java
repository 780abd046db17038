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
 * The kinds of failures. Each face translates them with one switch.
 */
public enum ErrorCode {
    /** The request is not valid. */
    INVALID(false),
    /** The caller is not known, or its credentials no longer hold. */
    UNAUTHORIZED(false),
    /** The caller lacks a right. */
    FORBIDDEN(false),
    /** What the request names does not exist. */
    NOT_FOUND(false),
    /** A write-once key has another value. */
    DUPLICATE_KEY(false),
    /** The request does not fit the present state, or a condition does not hold. */
    CONFLICT(false),
    /** Transactions waited for one another, and this one gave way. */
    DEADLOCK(true),
    /** Another transaction has kept a key locked for too long. */
    LOCKED(true),
    /** The value was erased. */
    ERASED(false),
    /** The request exceeds a limit. */
    TOO_LARGE(false),
    /** Other requests use what this one needs. */
    BUSY(true),
    /** The database takes no writes now. */
    READ_ONLY(true),
    /** The server cannot do this now. */
    UNAVAILABLE(true),
    /** The cluster has no leader now. */
    NO_LEADER(true),
    /** A read has used up its time. */
    DEADLINE(false),
    /** A write may or may not have happened. */
    OUTCOME_UNKNOWN(false),
    /** The disk is nearly full. */
    DISK_FULL(false),
    /** A file is damaged. */
    DAMAGED(false),
    /** Any other failure. */
    INTERNAL(false);

    /** An exception that names its own code. */
    public interface Source {
        /** The code of this failure. */
        ErrorCode code();
    }

    /** A subclass comes before its superclass. */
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

    /** Whether nothing was done, and the same request may succeed soon. */
    public boolean retrySafe() {
        return retrySafe;
    }

    /** Classifies a failure, also one that a future has wrapped. */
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
