package io.blockdb.cli.output;

import io.blockdb.client.wire.CallException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.RefusedException;
import io.blockdb.io.FileOwner;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.text.FileFailure;
import io.blockdb.text.Text;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.Nullable;

/**
 * The message and exit code with which an exception is reported to the user.
 *
 * @param code an {@link ExitCode}
 * @param message one sentence; if it is empty, nothing is printed
 * @param bare whether the message is printed without the prefix {@code Error:}
 */
public record ErrorReport(int code, String message, boolean bare) {
    /** The maximum depth to which an exception's chain of causes is searched. */
    private static final int CAUSES_MAX = 20;

    /** The smallest heap size, in megabytes, that the out-of-memory message recommends. */
    private static final long RECOMMENDED_HEAP_MIN_MB = 256;

    /** The report for a key that does not exist. */
    public static final ErrorReport NOT_FOUND = new ErrorReport(ExitCode.NO, "Key not found", true);

    /** Prints the message to standard error and returns the exit code. */
    public int report(ErrorOutput messages) {
        if (bare && !message.isEmpty()) {
            messages.line(Text.printable(message));
        } else if (!message.isEmpty()) {
            messages.error(message);
        }
        return code;
    }

    /** Returns the report for an exception. */
    public static ErrorReport of(Throwable thrown) {
        OutOfMemoryError noMemory = outOfMemory(thrown);
        if (noMemory != null) {
            return new ErrorReport(ExitCode.COULD_NOT, text(noMemory), false);
        }
        if (thrown instanceof OutputException output && output.readerGone()) {
            return new ErrorReport(ExitCode.DONE, "", true);
        }
        if (thrown instanceof Cancellation.CancelledException) {
            return new ErrorReport(ExitCode.INTERRUPTED, text(thrown), true);
        }
        if (thrown instanceof UncheckedIOException unchecked && unchecked.getCause() != null) {
            return of(unchecked.getCause());
        }
        ErrorCode code = ErrorCode.of(thrown);
        if (thrown instanceof RefusedException refused && refused.reason() == RefusedException.Reason.KEY_ABSENT) {
            return NOT_FOUND;
        }
        if (code == ErrorCode.INTERNAL && !(thrown instanceof IOException)) {
            return new ErrorReport(ExitCode.COULD_NOT, "internal error (--debug shows where): " + thrown, false);
        }
        String advice = code == ErrorCode.DAMAGED
                ? ". 'verify' lists all corruption, 'verify --repair' repairs what it can"
                : thrown instanceof DatabaseInUseException ? ". If a server has it open, use --url" : "";
        return new ErrorReport(exitCode(code, thrown), text(thrown) + advice, code == ErrorCode.ERASED);
    }

    /**
     * Maps an error to an exit code. A write that the ledger's rules reject, or a rejected backup, is a negative result
     * (1). Some error codes also arise from other causes, and then mean wrong usage (2) or a failure (3).
     */
    private static int exitCode(ErrorCode code, Throwable thrown) {
        boolean byRules = thrown instanceof BackupRefusedException
                || (thrown instanceof RefusedException refused && refused.reason() != RefusedException.Reason.INVALID);
        return switch (code) {
            case FORBIDDEN, ERASED, DUPLICATE_KEY -> ExitCode.NO;
            case INVALID, TOO_LARGE -> byRules ? ExitCode.NO : ExitCode.USAGE;
            case NOT_FOUND, CONFLICT, LOCKED ->
                byRules ? ExitCode.NO : thrown instanceof NoSuchMomentException ? ExitCode.USAGE : ExitCode.COULD_NOT;
            case UNAUTHORIZED,
                    DEADLOCK,
                    BUSY,
                    READ_ONLY,
                    UNAVAILABLE,
                    NO_LEADER,
                    DEADLINE,
                    OUTCOME_UNKNOWN,
                    DISK_FULL,
                    DAMAGED,
                    INTERNAL -> ExitCode.COULD_NOT;
        };
    }

    /** Returns the {@link OutOfMemoryError} in an exception's chain of causes, or null if there is none. */
    public static @Nullable OutOfMemoryError outOfMemory(Throwable thrown) {
        Throwable cause = thrown;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            if (cause instanceof OutOfMemoryError found) {
                return found;
            }
            cause = cause.getCause();
        }
        return null;
    }

    /**
     * Returns an exception's message as a sentence for the user. It adds advice for some errors, and an explanation for
     * file system exceptions, whose own message is only a file name.
     */
    public static String text(Throwable thrown) {
        String message = thrown.getMessage();
        if (thrown instanceof OutOfMemoryError) {
            long heap = Runtime.getRuntime().maxMemory() >> 20;
            return "not enough memory (" + message + "): Java may use " + heap
                    + " MB. Give it more, such as BLOCKDB_JAVA_OPTS=-Xmx" + Math.max(RECOMMENDED_HEAP_MIN_MB, 2 * heap)
                    + "m, and run the command again";
        }
        if (thrown instanceof FileSystemException file && file.getReason() == null) {
            return FileFailure.text(file) + FileOwner.note(file);
        }
        if (thrown instanceof CallException call && call.problem() != null) {
            String token =
                    call.code() == ErrorCode.UNAUTHORIZED ? "; give a token with --token-file or BLOCKDB_TOKEN" : "";
            String inDoubtNote = call.isInDoubt()
                    ? ". It is not known whether the request was carried out: a proxy may have passed it on"
                    : "";
            String advice = call.problem().isGatewayFailure()
                    ? ": check that BlockDB is running, and read the proxy's log"
                    : ": check --url";
            return message + (call.problem().ours() ? token : advice + inDoubtNote);
        }
        if (thrown instanceof FileNotFoundException) {
            return "cannot open " + message;
        }
        if (message == null && thrown instanceof EOFException) {
            return "unexpected end of the data";
        }
        return message == null ? thrown.toString() : message;
    }
}
