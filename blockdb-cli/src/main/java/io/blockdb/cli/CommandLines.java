package io.blockdb.cli;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The source of the lines in interactive mode. */
public interface CommandLines extends Closeable {
    /** Returns the next line, or null at the end. */
    @Nullable
    String next() throws IOException;

    /** The origin of the line, for error messages. Empty if the user can see the line. */
    String location();
}
