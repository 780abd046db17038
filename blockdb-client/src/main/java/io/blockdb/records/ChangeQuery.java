package io.blockdb.records;

import io.blockdb.db.ActivityQuery;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Selects one page of changes, as in {@code ChangeQuery.all().from(monday).by("ann").field("amount")}. A change must
 * pass all filters. Each method returns a modified copy.
 *
 * <p>The period refers to {@link Version#time}, the time at which the ledger recorded a change. For a change that came
 * through an {@link Outbox}, that is later than its {@linkplain SourceCommit#time commit}.
 *
 * <p>Immutable.
 */
public final class ChangeQuery {
    private static final int LIMIT_MAX = 1000;
    private static final ChangeQuery ALL =
            new ChangeQuery(null, null, ActivityQuery.all().limit(20), null);

    private final @Nullable Instant from;
    private final @Nullable Instant until;
    private final ActivityQuery filters;
    private final @Nullable String cursor;

    private ChangeQuery(
            @Nullable Instant from, @Nullable Instant until, ActivityQuery filters, @Nullable String cursor) {
        if (from != null && until != null && until.isBefore(from)) {
            throw new IllegalArgumentException("the period ends at " + until + ", before it begins at " + from);
        }
        this.from = from;
        this.until = until;
        this.filters = filters;
        this.cursor = cursor;
    }

    /** Returns a query for the newest 20 changes, without filters. */
    public static ChangeQuery all() {
        return ALL;
    }

    /** Selects the changes that the ledger recorded at or after a time. */
    public ChangeQuery from(Instant time) {
        return new ChangeQuery(Objects.requireNonNull(time, "time"), until, filters, cursor);
    }

    /** Selects the changes that the ledger recorded before a time. */
    public ChangeQuery until(Instant time) {
        return new ChangeQuery(from, Objects.requireNonNull(time, "time"), filters, cursor);
    }

    /** Selects the changes of one end user, given as the login name or as {@link Version#user} has it. */
    public ChangeQuery by(String user) {
        if (user.isEmpty()) {
            throw new IllegalArgumentException("the user is empty: to select the changes of all users, leave out 'by'");
        }
        return new ChangeQuery(from, until, filters.by("/" + user), cursor);
    }

    /**
     * Selects the updates that changed a field, and the deletes of records that had it. Inserts are not selected. A
     * change whose values cannot be compared is selected with a warning.
     *
     * @param name a column, or the path of a JSON field in query syntax, such as {@code customer.name}
     */
    public ChangeQuery field(String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("the field is empty: to select all changes, leave out 'field'");
        }
        return new ChangeQuery(from, until, filters.changedField(name), cursor);
    }

    /** Sets the maximum number of changes on a page, 1 to 1,000. A page of large values may have fewer. */
    public ChangeQuery limit(int changes) {
        if (changes < 1 || changes > LIMIT_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + LIMIT_MAX + " changes, not " + changes);
        }
        return new ChangeQuery(from, until, filters.limit(changes), cursor);
    }

    /**
     * Selects the page that follows an earlier page of the same query.
     *
     * @param cursor the {@link ChangePage#cursor} of the earlier page; null or empty for the first page
     */
    public ChangeQuery after(@Nullable String cursor) {
        return new ChangeQuery(from, until, filters, cursor == null || cursor.isEmpty() ? null : cursor);
    }

    @Nullable
    Instant from() {
        return from;
    }

    @Nullable
    Instant until() {
        return until;
    }

    /** Returns the user, the field and the limit, as a query of the activity log. */
    ActivityQuery filters() {
        return filters;
    }

    @Nullable
    String cursor() {
        return cursor;
    }
}
