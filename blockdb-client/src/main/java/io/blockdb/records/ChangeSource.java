package io.blockdb.records;

import io.blockdb.base.TableName;
import io.blockdb.client.Key;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.db.find.ChangedField;
import io.blockdb.db.find.ChangedField.Match;
import io.blockdb.db.find.JointAuthors;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.ReadPoint;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lists the changes of one selection that pass a query's filters, newest first and a page at a time. One record is
 * read from its indexed history. Any other selection is read from the activity log, which scans the period.
 *
 * <p>Not thread-safe.
 */
final class ChangeSource<T> {
    /** The {@link #state} of a source without further changes. No page has such a cursor. */
    private static final String ENDED = "!";

    private static final int ROWS_MAX = 1000;

    /**
     * What all sources of one page share.
     *
     * @param from the start of the period, exclusive; null if it has none
     * @param to the end of the period, inclusive
     */
    record Scope(@Nullable ReadPoint from, ReadPoint to, ActivityQuery filters, int shards, PageWarnings warnings) {}

    /** The place of an entry in the order of the activity log: newest first, and the lower shard first in a tie. */
    record Position(long micros, long shard, long sequence) implements Comparable<Position> {
        private static final Comparator<Position> ORDER = Comparator.<Position>comparingLong(each -> -each.micros)
                .thenComparingLong(Position::shard)
                .thenComparingLong(each -> -each.sequence);

        /** Returns a position before all entries with the given timestamp. */
        static Position firstAt(long micros) {
            return new Position(micros, -1, 0);
        }

        @Override
        public int compareTo(Position other) {
            return ORDER.compare(this, other);
        }
    }

    /**
     * One change on a page of the activity log or of a record's history. The activity log omits long values and
     * verifies none, so pass both versions to {@link ChangeSource#completed} before returning them.
     *
     * @param version the version that the change wrote
     * @param older the record's previous version, or null if there is none
     */
    record Listed(
            Position position,
            Key key,
            StoredVersion version,
            @Nullable StoredVersion older) {}

    private final Selection<T> selection;
    private final Scope scope;
    private final Deque<Listed> page = new ArrayDeque<>();

    /** The cursor that returned {@link #page}; empty for the first page. */
    private String current = "";

    /** The cursor of the page that has not been read yet; empty for the first page, or {@link #ENDED}. */
    private String next;

    /** An upper bound for the timestamps on unread pages, in microseconds since the Unix epoch. */
    private long reached = Long.MAX_VALUE;

    /** Creates a source that continues at an earlier {@link #state}, or begins if that is empty. */
    ChangeSource(Selection<T> selection, Scope scope, String state) {
        this.selection = selection;
        this.scope = scope;
        this.next = state;
    }

    Selection<T> selection() {
        return selection;
    }

    /** Returns the cursor of the first page that has changes which were not removed. */
    String state() {
        return page.isEmpty() ? next : current;
    }

    boolean hasEnded() {
        return state().equals(ENDED);
    }

    boolean needsPage() {
        return page.isEmpty();
    }

    /** Returns the position of the next change, or one before it if the source {@linkplain #needsPage needs a page}. */
    Position bound() {
        return page.isEmpty() ? Position.firstAt(reached) : page.element().position();
    }

    Listed remove() {
        return page.remove();
    }

    void readPage() {
        current = next;
        String cursor = current.isEmpty() ? null : current;
        // One more change than the limit shows whether there is another page.
        int rows = Math.min(ROWS_MAX, scope.filters.limit() + 1);
        next = Objects.requireNonNullElse(
                selection.key() == null
                        ? readActivity(cursor, rows)
                        : readHistory(selection.records().key(selection.key()), cursor, rows),
                ENDED);
    }

    private @Nullable String readActivity(@Nullable String cursor, int rows) {
        TableName table = selection.table();
        ActivityQuery query = scope.filters
                .table(table)
                .only(RecordChange.Kind.ADDED, RecordChange.Kind.CHANGED, RecordChange.Kind.DELETED)
                .where(selection.where())
                .keyContains(selection.keyPart())
                .limit(rows);
        ActivityResult result = selection.ledger().activity(new ActivityRequest(scope.from, scope.to, query, cursor));
        for (ActivityPage.Row row : result.page().rows()) {
            RecordChange change = row.change();
            RecordChange.Event event = row.event();
            add(
                    new Key(table.toString(), change.key()),
                    change.after() != null
                            ? StoredVersion.of(change.after())
                            : new StoredVersion(row.sequence(), true, null, -1, 0, event.author(), event.time()),
                    change.before() == null ? null : StoredVersion.of(change.before()));
        }
        reached = result.page().reached();
        // Only a server warns of a table that does not exist, and an entity's collection need not have the field.
        result.notes().warnings().stream()
                .filter(warning -> warning.startsWith(JointAuthors.WARNING_START)
                        || warning.equals(ChangedField.UNCOMPARED_WARNING)
                        || (selection.where().isEmpty() && !warning.startsWith("There is no table")))
                .forEach(warning -> scope.warnings.add(table, warning));
        scope.warnings.addErased(table, result.page().gaps());
        return result.cursor();
    }

    private @Nullable String readHistory(Key key, @Nullable String cursor, int rows) {
        Backend.Revisions history = selection.ledger().history(key, rows, cursor);
        List<StoredVersion> versions = history.versions();
        for (int i = 0; i < versions.size(); i++) {
            StoredVersion version = versions.get(i);
            StoredVersion older = i + 1 < versions.size() ? versions.get(i + 1) : history.older();
            reached = ChangeReader.micros(version.time());
            if (scope.from != null && !isAfter(scope.from)) {
                return null;
            } else if (!isAfter(scope.to) && passesFilters(version, older)) {
                add(key, version, older);
            }
        }
        return history.cursor();
    }

    private boolean isAfter(ReadPoint point) {
        return point.micros() != null && reached > point.micros();
    }

    /** Applies the filters by user and by field, with the same results and warnings as the activity log. */
    private boolean passesFilters(StoredVersion version, @Nullable StoredVersion older) {
        ActivityQuery filters = scope.filters;
        Match match = Match.CHANGED;
        if (!filters.changedField().isEmpty()) {
            if (older == null || !version.replaces(older)) {
                return false;
            }
            ChangedField field = ChangedField.parse(filters.changedField());
            match = version.deletion()
                    ? field.ofRemoval(older.value())
                    : field.ofUpdate(older.value(), version.value());
        }
        if (match == Match.UNCHANGED) {
            return false;
        }
        boolean wanted = filters.wantsAuthor(version.author());
        String warning = !wanted
                ? JointAuthors.warning(version.author(), filters.authors(), "")
                : match == Match.UNCOMPARED ? ChangedField.UNCOMPARED_WARNING : null;
        if (warning != null) {
            scope.warnings.add(selection.table(), warning);
        }
        return wanted;
    }

    private void add(Key key, StoredVersion version, @Nullable StoredVersion older) {
        int shard = ShardLayout.shardOf(selection.table(), key.bytes(), scope.shards);
        page.add(new Listed(
                new Position(ChangeReader.micros(version.time()), shard, version.sequence()), key, version, older));
    }

    /** Returns a listed version as a record's history has it: verified if the client verifies, and with its value. */
    StoredVersion completed(Key key, StoredVersion listed) {
        return selection.key() != null ? listed : selection.ledger().completed(key, listed);
    }
}
