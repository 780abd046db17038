package io.blockdb.raft.calls;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.LockedException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.SearchLimitException;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.NotServedException;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An exception on its way to the member that has made a call. */
public sealed interface CallFailure {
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
        ErrorCode code = ErrorCode.of(failure);
        boolean named = code == ErrorCode.INTERNAL
                || Other.RELEASED.contains(failure.getClass().getSimpleName());
        return new Other(named ? failure.getClass().getSimpleName() : code.name(), message);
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

    /** @param type an {@link ErrorCode}; or the name of a class, for an internal failure and for older members */
    record Other(String type, String message) implements CallFailure {
        /** The classes that members of the first release with shards understand. */
        private static final Set<String> RELEASED = Set.of(
                "NotServedException",
                "OutcomeUnknownException",
                "ReadOnlyException",
                "DiskFullException",
                "IllegalArgumentException",
                "SearchLimitException",
                "CorruptionException");

        /** The message of a {@link CorruptionException}. */
        private static final Pattern DAMAGE =
                Pattern.compile("(.*?) @(-?[0-9]{1,18})(?:\\+([0-9]{1,18}))?: (.*)", Pattern.DOTALL);

        @Override
        public Exception exception() {
            return switch (type) {
                case "NotServedException" -> new NotServedException(message);
                case "OutcomeUnknownException" -> new OutcomeUnknownException(message, null);
                case "ReadOnlyException" -> new ReadOnlyException(message, null);
                case "DiskFullException" -> new DiskFullException(message);
                case "IllegalArgumentException" -> new IllegalArgumentException(message);
                case "SearchLimitException" -> new SearchLimitException(message);
                case "CorruptionException" -> damage();
                default ->
                    Arrays.stream(ErrorCode.values())
                                    .anyMatch(code -> code.name().equals(type))
                            ? new StoreException(ErrorCode.valueOf(type), message)
                            : unexpected();
            };
        }

        private IOException damage() {
            Matcher place = DAMAGE.matcher(message);
            return place.matches()
                    ? new CorruptionException(
                            place.group(1),
                            Long.parseLong(place.group(2)),
                            place.group(3) == null ? 0 : Long.parseLong(place.group(3)),
                            place.group(4))
                    : unexpected();
        }

        private IOException unexpected() {
            return new IOException("another member has failed with " + type + ": " + message);
        }
    }
}
