package io.blockdb.hibernate;

import io.blockdb.client.rows.RowSelection;
import io.blockdb.hibernate.mapping.EntityLayout.Tenant;
import io.blockdb.records.History;
import io.blockdb.records.Records;
import io.blockdb.records.Version;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which versions in an entity's history belong to the reader's tenant. Several tenants may have used the same
 * id, one after the other. So this class reads all versions of the record that has the tenant's column, and derives the
 * periods in which each tenant owned the id.
 *
 * <p>The <i>dependent</i> rows, of collections and secondary tables, do not name their tenant. Their timestamps cannot
 * assign them to a period, because transactions that share no row reach the ledger in any order, and shards apply one
 * transaction at different times. They are therefore visible only to the sole owner of an id.
 *
 * <p>Not thread-safe. An instance serves one query.
 */
final class TenantPeriods {
    private static final int VERSIONS_PER_PAGE = 1000;

    /** A version's place in the ledger. The time comes first, because each shard has its own sequence numbers. */
    private record Position(Instant time, long sequence) implements Comparable<Position> {
        private static final Comparator<Position> ORDER =
                Comparator.comparing(Position::time).thenComparingLong(Position::sequence);
        static final Position FIRST = new Position(Instant.MIN, 0);
        static final Position LAST = new Position(Instant.MAX, 0);

        Position plus(long entries) {
            return new Position(time, sequence + entries);
        }

        boolean isAfter(Position other) {
            return compareTo(other) > 0;
        }

        @Override
        public int compareTo(Position other) {
            return ORDER.compare(this, other);
        }
    }

    /**
     * A period that includes both its ends.
     *
     * @param owner the tenant's id as a string; null if it is unknown, as when all the period's values are erased
     */
    private record Period(@Nullable String owner, Position start, Position end) {}

    private final Tenant tenant;
    private final Function<String, Records<Map<String, @Nullable Object>>> records;

    /** The selections of the records that have the tenant's column. With a table for each class, there are several. */
    private final List<RowSelection> sources;

    private final List<Period> periods = new ArrayList<>();

    /** The result of {@link #newestSequences} before {@link #periods} were read. */
    private List<Long> sequences = List.of();

    /**
     * The newest version that has been judged. A newer one may have been written after {@link #periods} were
     * read, so they must then be checked for new versions.
     */
    private Position checked = Position.FIRST;

    TenantPeriods(
            Tenant tenant,
            List<RowSelection> selections,
            Function<String, Records<Map<String, @Nullable Object>>> records) {
        this.tenant = tenant;
        this.records = records;
        this.sources = selections.stream()
                .filter(each -> each.key() != null && tenant.tables().contains(each.table()))
                .toList();
        refresh();
    }

    /** Returns whether the reader's tenant has ever owned the id. */
    boolean hasOwnPeriod() {
        return periods.stream().anyMatch(this::isOwn);
    }

    private boolean isOwn(Period period) {
        return tenant.id() != null && tenant.id().toString().equals(period.owner);
    }

    /** Returns whether the reader's tenant has owned the id, and no other or unknown tenant ever has. */
    boolean isSoleOwner() {
        return !periods.isEmpty() && periods.stream().allMatch(this::isOwn);
    }

    /** Returns whether a selection is the record that has the tenant's column. */
    boolean isSource(RowSelection selection) {
        return sources.contains(selection);
    }

    /** Returns whether the reader may see a version of a {@linkplain #isSource source}. */
    boolean showsOwn(Instant time, long sequence) {
        Position version = refreshedFor(time, sequence);
        List<Period> around = periods.stream()
                .filter(period -> !period.start.isAfter(version) && !version.isAfter(period.end))
                .toList();
        return !around.isEmpty() && around.stream().allMatch(this::isOwn);
    }

    /**
     * Returns whether the reader may see a version of a dependent row. A row that was added after the entity's delete
     * is hidden, because it may have overtaken the insert of the id's next owner.
     */
    boolean showsDependent(Instant time, long sequence, boolean removal) {
        Position version = refreshedFor(time, sequence);
        return isSoleOwner() && (removal || periods.stream().anyMatch(period -> !version.isAfter(period.end)));
    }

    /** Makes sure that the periods cover a version, and returns its position. */
    private Position refreshedFor(Instant time, long sequence) {
        Position version = new Position(time, sequence);
        if (version.isAfter(checked)) {
            // The id may have passed to another tenant since the query began.
            refresh();
            checked = version;
        }
        return version;
    }

    private void refresh() {
        List<Long> newest = newestSequences();
        if (!newest.equals(sequences)) {
            sequences = newest;
            periods.clear();
            sources.forEach(this::addPeriods);
        }
    }

    /** Returns the sequence number of each source's newest version, or -1 if it has none. */
    private List<Long> newestSequences() {
        return sources.stream()
                .map(source -> records.apply(source.table())
                        .latest(Objects.requireNonNull(source.key()))
                        .map(Version::sequence)
                        .orElse(-1L))
                .toList();
    }

    /** Reads a record's history from its newest version to its first, a page at a time. */
    private void addPeriods(RowSelection source) {
        Walk walk = new Walk();
        String cursor = null;
        do {
            History<Map<String, @Nullable Object>> page = records.apply(source.table())
                    .history(Objects.requireNonNull(source.key()), VERSIONS_PER_PAGE, cursor);
            page.versions().forEach(walk::visit);
            cursor = page.cursor();
        } while (cursor != null);
        walk.endPeriod();
    }

    /** Turns the versions of one record into periods, newest first. */
    private final class Walk {
        private @Nullable String owner;

        /** The oldest version of the current period so far; null before the first version. */
        private @Nullable Position start;

        /** The oldest version so far that names the {@link #owner}. An erased version names none. */
        private Position named = Position.LAST;

        private Position end = Position.LAST;

        void visit(Version<Map<String, @Nullable Object>> version) {
            Position here = new Position(version.time(), version.sequence());
            Map<String, @Nullable Object> row = version.value();
            String ofRow = row == null ? null : Objects.toString(row.get(tenant.column()), null);
            if (version.state() == Version.State.DELETED) {
                endPeriod();
                owner = null;
                end = here;
            } else if (ofRow != null) {
                if (owner != null && !owner.equals(ofRow)) {
                    // No delete shows when the id passed to the next tenant, so the time between has no known owner.
                    periods.add(new Period(owner, named, end));
                    periods.add(new Period(null, here.plus(1), named.plus(-1)));
                    end = here;
                }
                owner = ofRow;
                named = here;
            }
            start = here;
        }

        /** Adds the current period, or extends the one after it if the same tenant has deleted and inserted the row. */
        void endPeriod() {
            if (start == null) {
                return;
            }
            Period later = periods.isEmpty() ? null : periods.get(periods.size() - 1);
            if (later != null && Objects.equals(later.owner, owner) && later.start.isAfter(end)) {
                periods.set(periods.size() - 1, new Period(owner, start, later.end));
            } else {
                periods.add(new Period(owner, start, end));
            }
        }
    }
}
