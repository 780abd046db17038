package io.blockdb.server;

import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Exposes the command-line options of {@code blockdb-server}, from which the build generates the manual page. */
public final class CommandDescription implements Supplier<CommandSpec> {
    @Override
    public CommandSpec get() {
        return ServerArguments.spec();
    }
}
