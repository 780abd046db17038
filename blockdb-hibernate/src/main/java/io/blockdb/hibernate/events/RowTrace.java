package io.blockdb.hibernate.events;

import io.blockdb.client.Key;
import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.hibernate.sql.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The states of one row during a transaction, from which its change is derived. Null stands for an absent row.
 *
 * <p>A rollback to a savepoint can release the row's lock, and Hibernate does not report it. Another transaction may
 * then change the row, and that change must not be attributed to this one. PostgreSQL says who wrote a row's version.
 * In the other databases, the row is read after each flush that the application can follow with a rollback, and any
 * later state is compared with those.
 */
final class RowTrace {
    /** The row before the transaction's first write that has not been undone. */
    private @Nullable ColumnHashes before;

    /** The row after each flush that has written it, oldest first. */
    private final List<@Nullable ColumnHashes> flushed = new ArrayList<>(0);

    /** Whether the application has had control since the last of {@link #flushed}, without a comparison since. */
    private boolean unchecked;

    private boolean mixed;

    RowTrace(@Nullable Row first) {
        this.before = hashes(first);
    }

    private static @Nullable ColumnHashes hashes(@Nullable Row row) {
        return row == null ? null : row.hashes();
    }

    void flushed(@Nullable Row row) {
        if (before != null) {
            flushed.add(hashes(row));
            unchecked = true;
        }
    }

    /** Notes that Hibernate has inserted the row again, which explains any state that follows. */
    void reinserted() {
        unchecked = false;
    }

    /** Notes that another transaction may have written the row. */
    void mix() {
        mixed = true;
    }

    /** Notes that the row's present state contains no write of this transaction. */
    void restartAt(@Nullable Row row) {
        before = hashes(row);
        flushed.clear();
        unchecked = false;
    }

    /**
     * Compares the row with its state after the last flush. It may differ because the transaction has rolled back, or
     * has changed other columns with SQL. If instead the flushed columns are back at their old values and others have
     * changed, those are another transaction's. In any other case the writer is unknown.
     */
    void check(@Nullable Row row) {
        if (!unchecked || before == null) {
            return;
        }
        unchecked = false;
        ColumnHashes first = before;
        ColumnHashes now = hashes(row);
        ColumnHashes last = flushed.get(flushed.size() - 1);
        if (first.equals(now) || flushed.contains(now)) {
            return;
        } else if (last == null) {
            restartAt(row);
            return;
        }
        List<String> written = first.byColumn().keySet().stream()
                .filter(column -> !agree(first, last, column))
                .toList();
        if (now == null || written.isEmpty()) {
            mixed = true;
        } else if (written.stream().allMatch(column -> agree(first, now, column))) {
            restartAt(row);
        } else if (!written.stream().allMatch(column -> agree(last, now, column))) {
            mixed = true;
        }
    }

    private static boolean agree(ColumnHashes one, ColumnHashes other, String column) {
        return Objects.equals(one.byColumn().get(column), other.byColumn().get(column));
    }

    /** Returns the transaction's change, given the row just before the commit, or empty if it has made none. */
    Optional<RowChange> change(Key key, @Nullable Row last) {
        return Objects.equals(before, hashes(last))
                ? Optional.empty()
                : Optional.of(new RowChange(key, before, last == null ? null : last.json(), mixed, null));
    }
}
