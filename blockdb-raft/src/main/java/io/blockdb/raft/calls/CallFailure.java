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

/** The wire form of an exception that a call between members has thrown. */
public sealed interface CallFailure {
    /** Reconstructs the exception for the calling member. */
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

    /**
     * Any failure other than a rejected write.
     *
     * @param type the name of an {@link ErrorCode}, or a simple class name for internal errors and for the classes that
     *     older releases expect
     */
    record Other(String type, String message) implements CallFailure {
        /**
         * The exceptions that are sent by class name, because the first release with shards recognises them by that
         * name.
         */
        private static final Set<String> RELEASED = Set.of(
                "NotServedException",
                "OutcomeUnknownException",
                "ReadOnlyException",
                "DiskFullException",
                "IllegalArgumentException",
                "SearchLimitException",
                "CorruptionException");

        /**
         * Parses the message of a {@link CorruptionException} into its file, offset, optional length and description.
         */
        private static final Pattern CORRUPTION_MESSAGE =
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
                case "CorruptionException" -> corruption();
                default ->
                    Arrays.stream(ErrorCode.values())
                                    .anyMatch(code -> code.name().equals(type))
                            ? new StoreException(ErrorCode.valueOf(type), message)
                            : unexpected();
            };
        }

        private IOException corruption() {
            Matcher location = CORRUPTION_MESSAGE.matcher(message);
            return location.matches()
                    ? new CorruptionException(
                            location.group(1),
                            Long.parseLong(location.group(2)),
                            location.group(3) == null ? 0 : Long.parseLong(location.group(3)),
                            location.group(4))
                    : unexpected();
        }

        private IOException unexpected() {
            return new IOException("another member has failed with " + type + ": " + message);
        }
    }
}
