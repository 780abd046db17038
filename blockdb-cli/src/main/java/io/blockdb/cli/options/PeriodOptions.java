package io.blockdb.cli.options;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.client.AsOf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options {@code --from} and {@code --to}, which select a period of the ledger's history. */
public final class PeriodOptions {
    @Option(
            names = "--from",
            paramLabel = "MOMENT",
            converter = AtOption.Converter.class,
            description = "Start of the period (exclusive); default: before the first entry.")
    private @Nullable AtOption from;

    @Option(
            names = "--to",
            paramLabel = "MOMENT",
            converter = AtOption.Converter.class,
            description = "End of the period (inclusive); default: now.")
    private @Nullable AtOption to;

    /** Returns whether {@code --from} or {@code --to} is given. */
    public boolean given() {
        return from != null || to != null;
    }

    /**
     * Returns the exclusive start of the period, or null if it begins before the first entry. Prints a note if the
     * period is empty because {@code --from} is today's date, or the same time or date as {@code --to}.
     */
    public @Nullable AsOf start(ErrorOutput messages) {
        AsOf start = from == null ? null : AtOption.asOf(from);
        if (AsOf.NOW.equals(start)) {
            messages.note("a date means the end of that day: for today's changes, pass yesterday's date to --from");
        } else if (from != null && from.isTime() && from.equals(to)) {
            messages.note("a date means the end of that day: for the changes of one day, pass the previous day to"
                    + " --from");
        }
        return start;
    }

    public AsOf end() {
        return AtOption.asOf(to);
    }
}
