package io.blockdb.cli.options;

import io.blockdb.text.UsageException;

/** A command that only has subcommands. */
public abstract class CommandGroup extends BaseCommand {
    @Override
    public final Integer call() {
        String whole = spec().qualifiedName();
        throw new UsageException(whole.substring(whole.indexOf(' ') + 1) + " needs one of "
                + String.join(", ", spec().subcommands().keySet()) + "; see '" + whole + " --help'");
    }
}
