package io.blockdb.tls;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Thrown if a certificate or key file cannot be used. The message names the file, the problem and the solution. */
public final class TlsException extends IOException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with an optional cause, and prefixes its message with the file's path. */
    public TlsException(Path file, String message, @Nullable Throwable cause) {
        super(file + ": " + message, cause);
    }

    /** Creates an exception from a message that already names the file. */
    public TlsException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Creates an exception without a cause, and prefixes its message with the file's path. */
    public TlsException(Path file, String message) {
        this(file, message, null);
    }
}
