package io.blockdb.db.state;

import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexCompression;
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
 * Warns the operator when a higher feature version, or the first compressed segment, makes a downgrade to an earlier
 * release impossible.
 *
 * <p>A ledger does not record which release last wrote to it, but its first entry names the release that created it.
 * That release and all later ones may have been in use. A change therefore causes a warning if any of those releases
 * can no longer open the ledger.
 *
 * <p>Threading: thread-safe.
 */
public final class DowngradeWarning {
    private static final Logger LOG = LoggerFactory.getLogger(DowngradeWarning.class);

    /**
     * All releases, oldest first. Builds of 0.1 differ in the feature versions that they support, but none supports a
     * higher version than 0.2 does.
     */
    private static final List<Release> RELEASES = List.of(
            new Release("0.1", 8, false),
            new Release("0.2", 8, false),
            new Release("0.3", 9, false),
            new Release("0.4", 9, false),
            new Release("0.5", 11, true),
            new Release("0.6", 11, true),
            new Release("0.7", 12, true));

    private final Ledger ledger;
    private final IndexCompression index;
    private final AtomicReference<@Nullable String> pending = new AtomicReference<>();

    /**
     * A release of BlockDB, and the ledgers that it can open.
     *
     * @param level the highest feature version that the release supports
     * @param readsPacked whether it can read compressed segments
     */
    private record Release(String version, int level, boolean readsPacked) {}

    DowngradeWarning(Ledger ledger, IndexCompression index) {
        this.index = index;
        this.ledger = ledger;
    }

    /**
     * Returns and clears the newest warning, for a program that has no log. If there is none, it is the warning that a
     * downgrade now has to rebuild the index.
     */
    public Optional<String> take() {
        return Optional.ofNullable(pending.getAndSet(null)).or(index::takeConversionWarning);
    }

    /**
     * Logs a warning if a raise of the feature version prevents a downgrade. Call it after the block with the new
     * version is appended.
     */
    void raised(int before, int after) {
        if (after > RELEASES.get(0).level()) {
            check(Change.ofLevel(before, after));
        }
    }

    /**
     * Logs a warning if compression prevents a downgrade. Call it when the ledger is first marked as having compressed
     * segments.
     */
    public void packed() {
        check(Change.PACKING);
    }

    private void check(Change change) {
        try {
            String creator = String.valueOf(
                    SystemTables.parse(ledger.blockAtHeight(0).value(0).value()).get("writer"));
            change.warning(creator).ifPresent(this::warn);
        } catch (IOException e) {
            // The ledger has already been changed, so an unreadable first block must not fail the caller.
            warn(change.description
                    + ", which older releases may refuse. Its first block, which tells, cannot be read. Run 'verify': "
                    + e.getMessage());
        }
    }

    private void warn(String text) {
        LOG.warn("{}", text);
        pending.set(text);
    }

    /**
     * A change to the ledger's format, with a predicate for the releases that can no longer open the ledger after it.
     */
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

        /**
         * Returns the warning for this change, or empty if it excludes no release from the ledger's creator onwards.
         *
         * @param creator the program that created the ledger, such as {@code blockdb 0.4.0}
         */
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
