package io.blockdb.cli.options;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.client.AsOf;
import io.blockdb.db.KeyRange;
import io.blockdb.service.ExpiryWarnings;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that shows a past state as it was. */
public final class SinceExpiredOption {
    @Option(names = "--since-expired", description = "With --at: also the entries that have expired since.")
    private boolean given;

    /** The value of {@code --at} together with this option. */
    public @Nullable AtOption with(@Nullable AtOption at) {
        if (given && at == null) {
            throw new UsageException("--since-expired needs --at");
        }
        return at == null ? null : new AtOption(at.isTime(), at.moment(), at.cut(), given);
    }

    /** Whether a read hides what has expired since its moment. */
    public boolean hides(@Nullable AtOption at) {
        return !given && !AtOption.asOf(at).equals(AsOf.NOW);
    }

    /** The note for a key that was not found, if it has expired since. */
    public Optional<String> noteForKey(Database db, @Nullable AtOption at, TableName table, byte[] key)
            throws IOException {
        return hides(at) ? warnings(db, at, table).ofKey(key) : Optional.empty();
    }

    /** The note for a list or a count, unless no record of the range has expired since. */
    public Optional<String> noteForRange(Database db, @Nullable AtOption at, TableName table, KeyRange range)
            throws IOException {
        return hides(at) ? warnings(db, at, table).ofRange(range) : Optional.empty();
    }

    private static ExpiryWarnings warnings(Database db, @Nullable AtOption at, TableName table) throws IOException {
        return new ExpiryWarnings(db.store(), AtOption.asOf(at).point(), table, "--since-expired");
    }
}
