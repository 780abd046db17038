package io.blockdb.raft;

import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.LockedException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.SearchLimitException;
import java.io.IOException;
import java.util.List;

/** An exception on its way to the member that has made a call. */
sealed interface CallFailure {
    /** The exception as the caller gets it. */
    Exception exception();

    static CallFailure of(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof ConflictException conflict) {
            return new Conflict(conflict.condition(), conflict.key(), conflict.sequence());
        }
        if (failure instanceof RefusedException refused) {
            return new Refusal(refused.reason(), refused.operations(), message);
        }
        return new Other(failure.getClass().getSimpleName(), message);
    }

    record Conflict(Condition condition, byte[] key, long sequence) implements CallFailure {
        @Override
        public Exception exception() {
            return new ConflictException(condition, key, sequence);
        }
    }

    record Refusal(Reason reason, List<Integer> operations, String message) implements CallFailure {
        @Override
        public Exception exception() {
            return switch (reason) {
                case DUPLICATE_KEY -> new DuplicateKeyException(operations, message);
                case LOCKED -> new LockedException(null, message);
                default -> new RefusedException(reason, operations, message);
            };
        }
    }

    record Other(String type, String message) implements CallFailure {
        @Override
        public Exception exception() {
            return switch (type) {
                case "NotServedException" -> new NotServedException(message);
                case "OutcomeUnknownException" -> new OutcomeUnknownException(message, null);
                case "ReadOnlyException", "DiskFullException" -> new ReadOnlyException(message, null);
                case "IllegalArgumentException" -> new IllegalArgumentException(message);
                case "SearchLimitException" -> new SearchLimitException(message);
                default -> new IOException("another member has failed with " + type + ": " + message);
            };
        }
    }
}
