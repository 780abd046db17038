package io.blockdb.cli.options;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.client.AsOf;
import io.blockdb.db.KeyRange;
import io.blockdb.db.TablePolicy;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Moment;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.Task;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that shows a past state as it was. */
public final class SinceExpiredOption {
    /** A note is not worth reading a large table again. */
    private static final int KEYS_COMPARED_MAX = 1_000;

    private static final String ADVICE = ": --since-expired includes ";
    private static final String UNSURE = "if records have expired since then, they are left out" + ADVICE + "them";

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
    public Optional<String> noteForKey(Database db, @Nullable AtOption at, TableName table, byte[] key) {
        return at == null || !hides(at)
                ? Optional.empty()
                : orUnsure(() -> Optional.ofNullable(asItWas(db, at).get(table, key, EntryDetail.VALUE))
                        .map(found -> "the record existed then, but has expired since" + ADVICE + "it"));
    }

    /** The note for a list or a count, unless no record of the range has expired since. */
    public Optional<String> noteForRange(Database db, @Nullable AtOption at, TableName table, KeyRange range) {
        return at == null || !hides(at)
                ? Optional.empty()
                : orUnsure(() -> compare(db, at, StoreScan.of(table, range, EntryDetail.KEY)));
    }

    /** A note must not make its read fail. */
    private static Optional<String> orUnsure(Task<Optional<String>> search) {
        try {
            return search.run();
        } catch (IOException | IllegalArgumentException | UsageException e) {
            return Optional.of(UNSURE);
        }
    }

    private static Optional<String> compare(Database db, AtOption at, StoreScan keys) throws IOException {
        boolean canExpire = AtOption.of(db, at).tables(false).stream()
                .map(Moment.Table::info)
                .anyMatch(table -> table.name().equals(keys.table()) && table.policy() == TablePolicy.VERSIONED);
        if (!canExpire) {
            return Optional.empty();
        }
        try (ScanCursor all = asItWas(db, at).scan(keys);
                ScanCursor shown = AtOption.of(db, at).scan(keys)) {
            for (int compared = 0; compared < KEYS_COMPARED_MAX; compared++) {
                if (!all.next()) {
                    return Optional.empty();
                }
                if (!shown.next() || !Arrays.equals(all.key(), shown.key())) {
                    return Optional.of("some records have expired since then, and are left out" + ADVICE + "them");
                }
            }
        }
        return Optional.of(UNSURE);
    }

    private static Moment asItWas(Database db, AtOption at) throws IOException {
        return AtOption.of(db, new AtOption(at.isTime(), at.moment(), at.cut(), true));
    }
}
