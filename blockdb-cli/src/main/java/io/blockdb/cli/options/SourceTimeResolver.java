package io.blockdb.cli.options;

import io.blockdb.postgres.history.SourceTime;
import io.blockdb.service.Cut;
import io.blockdb.text.UsageException;
import java.io.IOException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Before a command runs, replaces each option value {@code source:TIME} (a time on the clock of a captured PostgreSQL
 * database) with a block height or a cross-shard snapshot. Every option that takes a point in time thus accepts this
 * form, without support from the command.
 */
public final class SourceTimeResolver {

    private SourceTimeResolver() {}

    public static void resolve(ParseResult parsed, RootCommand root) throws IOException {
        for (ParseResult command = parsed; command != null; command = command.subcommand()) {
            for (OptionSpec option : command.matchedOptions()) {
                if (option.getValue() instanceof AtOption at && at.source() != null) {
                    // A restore has no database yet in which the time could be looked up.
                    if (command.commandSpec().name().equals("restore")) {
                        throw new UsageException("--at: a restore takes no source:TIME. Restore everything, and then"
                                + " read with --at source:TIME");
                    }
                    option.setValue(resolve(at.source(), root));
                }
            }
        }
    }

    private static AtOption resolve(SourceTime time, RootCommand root) throws IOException {
        Cut cut = root.database()
                .reading(db -> time.resolve(db.store(), root.session().messages()::warning));
        return new AtOption(false, cut.height(0), cut.hasShards() ? cut : null, false);
    }
}
