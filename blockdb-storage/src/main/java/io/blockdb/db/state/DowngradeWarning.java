package io.blockdb.db.state;

import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator when a new level or the first packed segment ends the way back to an earlier release.
 *
 * <p>A ledger does not record which release wrote to it last, but its first entry names the one that created it. That
 * release and every later one may have had the ledger, so each of them counts.
 *
 * <p>Threading: any thread.
 */
public final class DowngradeWarning {
    private static final Logger LOG = LoggerFactory.getLogger(DowngradeWarning.class);

    /** The oldest first. The builds of 0.1 differ in their levels, and none knows more than 0.2. */
    private static final List<Release> RELEASES = List.of(
            new Release("0.1", 8, false),
            new Release("0.2", 8, false),
            new Release("0.3", 9, false),
            new Release("0.4", 9, false),
            new Release("0.5", 11, true),
            new Release("0.6", 11, true));

    private final Ledger ledger;
    private final AtomicReference<@Nullable String> pending = new AtomicReference<>();

    /** @param level the highest one that it knows */
    private record Release(String version, int level, boolean readsPacked) {}

    DowngradeWarning(Ledger ledger) {
        this.ledger = ledger;
    }

    /** Returns the newest warning once, for a program that has no log. */
    public Optional<String> take() {
        return Optional.ofNullable(pending.getAndSet(null));
    }

    /** Logs a warning if one is due. The block with the new level must be appended. */
    void raised(int before, int after) {
        if (after > RELEASES.get(0).level()) {
            check(Change.ofLevel(before, after));
        }
    }

    /** Logs a warning if one is due. Call it when the ledger is first marked as having packed segments. */
    public void packed() {
        check(Change.PACKING);
    }

    private void check(Change change) {
        try {
            String creator = String.valueOf(
                    SystemTables.parse(ledger.blockAtHeight(0).value(0).value()).get("writer"));
            change.warning(creator).ifPresent(this::warn);
        } catch (IOException e) {
            // The change is made, so it must not fail for this.
            warn(change.description
                    + ", which older releases may refuse. Its first block, which tells, cannot be read. Run 'verify': "
                    + e.getMessage());
        }
    }

    private void warn(String text) {
        LOG.warn("{}", text);
        pending.set(text);
    }

    /** A change of the ledger, with the releases that cannot read it. */
    static final class Change {
        static final Change PACKING =
                new Change("the ledger is now compressed (packed)", release -> !release.readsPacked());

        private final String description;
        private final Predicate<Release> excludes;

        private Change(String description, Predicate<Release> excludes) {
            this.description = description;
            this.excludes = excludes;
        }

        static Change ofLevel(int before, int after) {
            return new Change(
                    "the ledger's feature version (level) has risen from " + before + " to " + after,
                    release -> before <= release.level() && release.level() < after);
        }

        /** @param creator such as {@code blockdb 0.4.0} */
        Optional<String> warning(String creator) {
            return RELEASES.stream()
                    .dropWhile(release -> !creator.startsWith("blockdb " + release.version() + "."))
                    .filter(excludes)
                    .reduce((older, newer) -> newer)
                    .map(
                            release -> description + ", so BlockDB " + release.version()
                                    + " and older releases can no longer open it. A downgrade now needs a backup from before this change."
                                    + " If you may go back, keep such a backup and do not update it. See docs/operate/upgrade.md");
        }
    }
}
