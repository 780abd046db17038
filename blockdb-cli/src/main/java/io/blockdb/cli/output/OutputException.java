package io.blockdb.cli.output;

import java.io.IOException;
import java.util.stream.Stream;

/** Thrown if standard output cannot be written to, for example because it is a broken pipe or a file on a full disk. */
public final class OutputException extends IOException {
    private static final long serialVersionUID = 1L;

    OutputException(IOException cause) {
        super("cannot write the result: " + cause.getMessage(), cause);
    }

    /**
     * Returns whether the cause is a broken pipe: the reader has exited, as {@code head} does when it has read enough.
     * The command line does not treat that as an error.
     */
    public boolean readerGone() {
        IOException cause = (IOException) getCause();
        String message = cause == null ? null : cause.getMessage();
        return message != null
                && Stream.of("Broken pipe", "Pipe closed", "pipe is being closed", "pipe has been ended")
                        .anyMatch(message::contains);
    }
}
