package io.blockdb.tls;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A certificate or key file cannot be used. The message names the file, the problem and the solution. */
public final class TlsException extends IOException {
    private static final long serialVersionUID = 1;

    /** A problem of a file that has a cause. */
    public TlsException(Path file, String message, @Nullable Throwable cause) {
        super(file + ": " + message, cause);
    }

    /** A problem whose message names the file. */
    public TlsException(String message, Throwable cause) {
        super(message, cause);
    }

    /** A problem of a file. */
    public TlsException(Path file, String message) {
        this(file, message, null);
    }
}
