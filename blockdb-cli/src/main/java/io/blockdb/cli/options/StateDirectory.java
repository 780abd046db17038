package io.blockdb.cli.options;

import io.blockdb.cli.output.Streams;
import io.blockdb.io.Windows;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Locates the directory in which the command line keeps state between runs: by default {@code ~/.local/state/blockdb},
 * and on Windows {@code %LOCALAPPDATA%\blockdb}.
 */
public final class StateDirectory {
    private StateDirectory() {}

    /**
     * Returns the state directory, which may not exist yet, or null if the environment names no directory to put it in.
     */
    public static @Nullable Path of(Streams streams) {
        if (Windows.IS_HOST) {
            String local = streams.variable("LOCALAPPDATA");
            return local.isEmpty() ? null : Path.of(local, "blockdb");
        }
        String state = streams.variable("XDG_STATE_HOME");
        String home = streams.variable("HOME");
        if (state.startsWith("/")) {
            return Path.of(state, "blockdb");
        }
        return home.startsWith("/") ? Path.of(home, ".local", "state", "blockdb") : null;
    }
}
