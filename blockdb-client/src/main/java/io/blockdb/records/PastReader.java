package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.Key;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RecordChange;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of selected records as they were at a time. It uses a diff from the beginning of the ledger to that
 * time, because a diff scans a table of any size in bounded steps, and includes the records that have expired since.
 *
 * <p>Not thread-safe.
 */
final class PastReader<T> {
    private static final int ROWS_MAX = 1000;

    private final List<Selection<T>> selections;
    private final long micros;
    private final Backend ledger;
    private final PageWarnings warnings;
    private final List<PastState.Row<T>> rows = new ArrayList<>();
    private long bytes;

    /** The index of the selection that has the last of {@link #rows}. */
    private int lastSelection;

    /** The requested time, or the snapshot that was the present if that time is in the ledger's future. */
    private ReadPoint at;

    PastReader(List<Selection<T>> selections, Instant time) {
        this.selections = selections;
        this.micros = ChangeReader.micros(time);
        this.ledger = selections.get(0).ledger();
        this.warnings = new PageWarnings(ledger);
        this.at = ReadPoint.NOW.time(micros);
    }

    PastState<T> read(@Nullable String cursor) {
        ReadCursor cursors = ReadCursor.of(selections);
        List<String> start = cursor == null || cursor.isEmpty() ? List.of("0", "") : cursors.decode(cursor, 2, 1);
        warnings.addGaps(selections, null, at);
        List<String> tables = selections.stream()
                .map(each -> each.records().table())
                .distinct()
                .toList();
        String after = start.get(1);
        for (int i = (int) Math.min(selections.size(), Long.parseLong(start.get(0))); i < selections.size(); i++) {
            if (!addRows(i, after)) {
                List<String> last = List.of(
                        Integer.toString(lastSelection),
                        rows.get(rows.size() - 1).key());
                return new PastState<>(tables, rows, warnings.sentences(), cursors.encode(last));
            }
            after = "";
        }
        return new PastState<>(tables, rows, warnings.sentences(), null);
    }

    /**
     * Adds the rows of one selection, and returns false if one did not fit on the page.
     *
     * @param after the key after which to begin; empty to begin with the first
     */
    private boolean addRows(int index, String after) {
        Selection<T> selection = selections.get(index);
        KeyRange range = KeyRange.between(
                after.isEmpty() ? null : Backend.successor(selection.records().key(after)), null);
        if (selection.key() != null) {
            if (!after.isEmpty()) {
                return true;
            }
            Key key = selection.records().key(selection.key());
            range = KeyRange.between(key.bytes(), Backend.successor(key));
        }
        DiffQuery query = DiffQuery.of(selection.table()).range(range).where(selection.where());
        for (DiffPage page; (page = page(query)) != null; query = query.after(page.next())) {
            warnings.addErased(selection.table(), page.totals());
            if (!page.changes().stream().allMatch(change -> add(index, change))) {
                return false;
            } else if (page.next() == null) {
                break;
            }
        }
        return true;
    }

    /** Reads a page of a diff, or returns null if the time is before the ledger's first block. */
    private @Nullable DiffPage page(DiffQuery query) {
        Optional<DiffResult> found = ledger.state(at, query);
        if (found.isEmpty()) {
            // The time is before the first block, or was in the future. Only the ledger's clock can tell which.
            DiffResult present = ledger.state(ReadPoint.NOW, query).orElseThrow();
            if (present.to().time() <= micros) {
                at = ReadPoint.NOW.dated(present.to().cut(), present.to().time());
                return present.page();
            }
            found = ledger.state(at, query);
        }
        return found.map(DiffResult::page).orElse(null);
    }

    /** Adds a record unless it was absent or not selected at that time. Returns false if it did not fit. */
    private boolean add(int index, RecordChange change) {
        Selection<T> selection = selections.get(index);
        String key = new String(change.key(), UTF_8);
        RecordChange.Value listed = change.after();
        // A row that is an element of its own collection is also selected by its key.
        boolean repeated = selections.subList(0, index).stream()
                .anyMatch(
                        earlier -> key.equals(earlier.key()) && earlier.table().equals(selection.table()));
        if (listed == null || repeated) {
            return true;
        }
        StoredVersion version =
                ledger.completed(new Key(selection.table().toString(), change.key()), StoredVersion.of(listed));
        if (!selection.matches(change.key(), version.value()) || !selection.shows(change.key(), version)) {
            return true;
        } else if (rows.size() == ROWS_MAX || bytes >= ChangeReader.PAGE_BYTES) {
            return false;
        }
        byte[] value = version.value();
        rows.add(new PastState.Row<>(
                selection.table().toString(),
                key,
                version.sequence(),
                value == null ? null : selection.records().decode(key, value)));
        bytes += version.size();
        lastSelection = index;
        return true;
    }
}
