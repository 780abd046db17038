package io.blockdb.cli.options;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.client.AsOf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The period of a command. */
public final class PeriodOptions {
    @Option(
            names = "--from",
            paramLabel = "MOMENT",
            converter = AtOption.Converter.class,
            description = "The period begins after this; default: before the first entry.")
    private @Nullable AtOption from;

    @Option(
            names = "--to",
            paramLabel = "MOMENT",
            converter = AtOption.Converter.class,
            description = "The period ends with this; default: now.")
    private @Nullable AtOption to;

    /** Whether the command line names one of its ends. */
    public boolean given() {
        return from != null || to != null;
    }

    /** Where it begins; null if before the first entry. Prints a note if that leaves it empty. */
    public @Nullable AsOf start(ErrorOutput messages) {
        AsOf start = from == null ? null : AtOption.asOf(from);
        if (AsOf.NOW.equals(start)) {
            messages.note("a date means its end: for the changes of today, give the date of yesterday as --from");
        } else if (from != null && from.isTime() && from.equals(to)) {
            messages.note("a date means its end: for the changes of one day, give the day before as --from");
        }
        return start;
    }

    public AsOf end() {
        return AtOption.asOf(to);
    }
}
