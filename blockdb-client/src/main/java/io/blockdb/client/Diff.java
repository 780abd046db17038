package io.blockdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.wire.DiffCalls;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The changes to a table's records between two points in time, in key order, as returned by {@link BlockDbClient#diff}.
 * They are not proved. Pages are fetched lazily, so iterating can also throw a {@link BlockDbClientException}. Records
 * whose values the query's conditions could not compare are omitted, and {@link #totals} reports them.
 *
 * <p>Thread-safe, but each iterator must be used by one thread at a time.
 */
public final class Diff implements Iterable<RecordChange> {
    private final ClientCallExecutor runner;
    private final ReadWarnings reporter;
    private final @Nullable ReadPoint from;
    private final ReadPoint to;
    private final DiffQuery query;

    Diff(ClientCallExecutor runner, ReadWarnings reporter, @Nullable ReadPoint from, ReadPoint to, DiffQuery query) {
        this.runner = runner;
        this.reporter = reporter;
        this.from = from;
        this.to = to;
        this.query = query;
    }

    @Override
    public Iterator<RecordChange> iterator() {
        return new PagingIterator<>(this::page);
    }

    /**
     * Returns one page of at most {@link DiffQuery#limit()} changed records.
     *
     * @param cursor the {@link Page#cursor} of the previous page of the same query, which may come from another client;
     *     null for the first page
     */
    public Page<RecordChange> page(@Nullable String cursor) {
        return page(query, cursor, result -> result.page().changes());
    }

    /**
     * Returns one page like {@link #page}, for a cursor supplied by an untrusted user. As in
     * {@link BlockDbClient#scanPageUntrusted}, the cursor only says where to continue.
     */
    public Page<RecordChange> pageUntrusted(@Nullable String cursor) {
        DiffPage page = runner.call(reporter.of(
                        query.table(), cursor == null, DiffCalls.untrustedPage(from, to, query.after(bytes(cursor)))))
                .page();
        return new Page<>(page.changes(), cursorOf(page));
    }

    /**
     * Fetches the server's warnings about what it cannot search, such as an author name that the caller may not look
     * up. If there are any, records may be missing from the diff.
     *
     * <p>With an author filter, any page may warn that it omits entries that are attributed to several users. This
     * method then reads all pages, and costs as much as {@link #totals}.
     */
    public List<String> warnings() {
        if (query.authors().isEmpty()) {
            return fetch(query.limit(1), null).notes().warnings();
        }
        Set<String> all = new LinkedHashSet<>();
        new PagingIterator<String>(cursor ->
                        page(query.totals(""), cursor, result -> result.notes().warnings()))
                .forEachRemaining(all::add);
        return List.copyOf(all);
    }

    /**
     * Returns the server's counts of the changed records, and optionally sums of their fields. The totals also
     * {@linkplain DiffTotals#gaps report the fields} that the query's conditions could not compare.
     *
     * <p>Counts and sums are net effects of whole records. They include the changes that a filter on author, kind or
     * changed field does not match, such as those of other authors. The activity log lists only the matching changes.
     *
     * @param fields the JSON fields to sum before and after the changes, separated by commas; empty for none
     */
    public DiffTotals totals(String fields) {
        DiffTotals all = DiffTotals.NONE;
        Iterator<DiffTotals> parts = new PagingIterator<>(cursor -> page(
                query.totals(fields), cursor, result -> List.of(result.page().totals())));
        while (parts.hasNext()) {
            all = all.plus(parts.next());
        }
        return all;
    }

    private <T> Page<T> page(DiffQuery request, @Nullable String cursor, Function<DiffResult, List<T>> items) {
        DiffResult result = fetch(request, cursor);
        return new Page<>(items.apply(result), cursorOf(result.page()));
    }

    private static @Nullable String cursorOf(DiffPage page) {
        return page.next() == null ? null : new String(page.next(), UTF_8);
    }

    private static byte @Nullable [] bytes(@Nullable String cursor) {
        return cursor == null ? null : cursor.getBytes(UTF_8);
    }

    private DiffResult fetch(DiffQuery request, @Nullable String cursor) {
        return runner.call(reporter.of(
                query.table(), cursor == null, DiffCalls.page(from, to, request.after(bytes(cursor)), false)));
    }
}
