package io.blockdb.server;

import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** The options of {@code blockdb-server}. The build generates the manual page from them. */
public final class CommandDescription implements Supplier<CommandSpec> {
    @Override
    public CommandSpec get() {
        return ServerArguments.spec();
    }
}
