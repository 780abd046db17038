package io.blockdb.cli.options;

import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.text.UsageException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The option {@code --since-expired}, which makes a historical read include the entries that have expired since that
 * point in time.
 */
public final class SinceExpiredOption {
    @Option(names = "--since-expired", description = "With --at: include entries that have expired since that point.")
    private boolean given;

    /**
     * Returns the value of {@code --at} with this option applied, or null if {@code at} is null.
     *
     * @throws UsageException if {@code --since-expired} is given without {@code --at}
     */
    public @Nullable AtOption with(@Nullable AtOption at) {
        if (given && at == null) {
            throw new UsageException("--since-expired needs --at");
        }
        return at == null ? null : new AtOption(at.isTime(), at.moment(), at.cut(), given);
    }

    /** Returns the read point that {@code --at} and this option select. */
    public ReadPoint point(@Nullable AtOption at) {
        return AtOption.asOf(with(at)).point();
    }

    /**
     * Adapts the advice to use {@code --since-expired} to a verified or proved read. Such a read accepts that option
     * only if {@code --at} is a time, so otherwise the advice gets that condition appended.
     */
    public static ReadNotes forCheckedRead(ReadNotes notes, AtOption at) {
        String condition = at.isTime() ? "" : ", if --at is a time";
        return new ReadNotes(
                notes.expiry().stream().map(advice -> advice + condition).toList(), notes.breaks());
    }
}
