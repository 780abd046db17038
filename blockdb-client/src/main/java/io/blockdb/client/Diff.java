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
 * The changes between two moments, in the order of their keys. They are not proved. Pages are fetched as they are
 * needed, so an iterator can throw {@link BlockDbClientException}s too. A list lacks the records whose values its
 * conditions could not compare, and {@link #totals} reports these.
 *
 * <p>Threading: any thread; an iterator belongs to one.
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
     * One page of at most {@link DiffQuery#limit()} records.
     *
     * @param cursor of the previous page of the same query, which another client may have read; null for the first
     */
    public Page<RecordChange> page(@Nullable String cursor) {
        return page(query, cursor, result -> result.page().changes());
    }

    /** Like {@link #page}, for a cursor that comes from a user, as in {@link BlockDbClient#scanPageUntrusted}. */
    public Page<RecordChange> pageUntrusted(@Nullable String cursor) {
        DiffPage page = runner.call(reporter.of(
                        query.table(), cursor == null, DiffCalls.untrustedPage(from, to, query.after(bytes(cursor)))))
                .page();
        return new Page<>(page.changes(), cursorOf(page));
    }

    /**
     * Asks the server what it cannot search, such as a name that the caller may not look up. Then records may be
     * missing. With an author, this costs as much as {@link #totals}, because any page may leave out entries of several
     * users.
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
     * Lets the server count the records. The totals also have the {@linkplain DiffTotals#gaps gaps} of the conditions.
     *
     * @param fields those to add up before and after, separated by commas; empty for none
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

    private <T> Page<T> page(DiffQuery asked, @Nullable String cursor, Function<DiffResult, List<T>> items) {
        DiffResult result = fetch(asked, cursor);
        return new Page<>(items.apply(result), cursorOf(result.page()));
    }

    private static @Nullable String cursorOf(DiffPage page) {
        return page.next() == null ? null : new String(page.next(), UTF_8);
    }

    private static byte @Nullable [] bytes(@Nullable String cursor) {
        return cursor == null ? null : cursor.getBytes(UTF_8);
    }

    private DiffResult fetch(DiffQuery asked, @Nullable String cursor) {
        return runner.call(reporter.of(
                query.table(), cursor == null, DiffCalls.page(from, to, asked.after(bytes(cursor)), false)));
    }
}
