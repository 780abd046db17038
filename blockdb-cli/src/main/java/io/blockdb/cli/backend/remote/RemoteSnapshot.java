package io.blockdb.cli.backend.remote;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.cli.backend.ServerTexts;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.DiffCalls;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Hits;
import io.blockdb.db.Hold;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.TableRules;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Cut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a database on a server. A snapshot of the current state is pinned lazily, to the block heights in the
 * first paginated response or table list. A single get or history therefore takes only one request.
 *
 * <p>Threading: not thread-safe.
 */
final class RemoteSnapshot implements StoreSnapshot {
    private static final int FIRST_PAGE = 100;

    /** The number of revisions per page of a history. It is small because each revision may have a value of 4 MiB. */
    private static final int HISTORY_PAGE = 50;

    private final RemoteStore store;
    private final @Nullable LedgerId ledger;

    /** The block heights to which the snapshot is pinned; null until it is pinned. */
    private @Nullable Cut cut;

    /**
     * The requested point in time. A diff replaces it with the point that the server resolved, so that later pages use
     * the same timestamp.
     */
    private ReadPoint point;

    private RemoteSnapshot(RemoteStore store, @Nullable LedgerId ledger, ReadPoint point) {
        this.store = store;
        this.ledger = ledger;
        this.cut = point.cut();
        this.point = point;
    }

    static RemoteSnapshot of(RemoteStore store, @Nullable LedgerId ledger, ReadPoint at) throws IOException {
        Cut cut = at.cut();
        Long micros = at.micros();
        RemoteSnapshot snapshot = new RemoteSnapshot(store, ledger, at);
        if (cut == null && micros != null) {
            snapshot.cut = snapshot.execute(EntryCalls.tables(TimeText.of(micros), false))
                    .cut();
        } else if (cut != null && cut.hasShards()) {
            EntryCalls.Tables unused = snapshot.listTables(false);
        }
        return snapshot;
    }

    private <T> T execute(ApiCall<T> call) throws IOException {
        try {
            return store.execute(call.in(ledger));
        } catch (CallException e) {
            if (e.code() == ErrorCode.NOT_FOUND && !isAbsentKey(e)) {
                throw new NoSuchMomentException(new IllegalArgumentException(e.getMessage(), e));
            }
            throw e;
        }
    }

    /**
     * Returns whether a call failed because the key is absent. If the request names a point in time, NOT_FOUND can also
     * mean that there is no such snapshot, and only the error message tells the two cases apart.
     */
    private boolean isAbsentKey(CallException failure) {
        return failure.code() == ErrorCode.NOT_FOUND
                && (ServerTexts.saysKeyIsAbsent(failure)
                        || !failure.request().path().matches(".*([?&]at=|/(diff|activity)\\?).*"));
    }

    /**
     * Returns the value of the request parameter {@code at} for reading a table, or null if the snapshot is not pinned
     * yet. System tables are read from shard 0.
     */
    private @Nullable Object at(TableName table) {
        Cut heights = cutOf(table);
        return heights != null && point.sinceExpired() ? point.dated(heights, point.micros()) : heights;
    }

    private @Nullable Cut cutOf(TableName table) {
        return cut != null && table.isSystem() ? new Cut(List.of(cut.height(0))) : cut;
    }

    private void pin(@Nullable Cut read) {
        cut = cut == null ? read : cut;
    }

    private EntryCalls.Tables listTables(boolean sizes) throws IOException {
        EntryCalls.Tables tables = execute(EntryCalls.tables(cut, sizes));
        pin(tables.cut());
        return tables;
    }

    @Override
    public Cut cut() throws IOException {
        Cut known = cut == null ? listTables(false).cut() : cut;
        return known == null ? new Cut(List.of(-1L)) : known;
    }

    @Override
    public long entries() throws IOException {
        return listTables(false).entries();
    }

    @Override
    public List<Table> tables(boolean sizes) throws IOException {
        return listTables(sizes).tables();
    }

    @Override
    public TableRules rules() throws IOException {
        return listTables(false).rules();
    }

    @Override
    public List<Hold> holds() throws IOException {
        return execute(AdminCalls.holds(cut));
    }

    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        try {
            return execute(EntryCalls.get(table, key, at(table), detail));
        } catch (CallException e) {
            if (isAbsentKey(e)) {
                return null;
            }
            throw e;
        } catch (ErasedException erased) {
            return RemoteTx.erased(erased, () -> scan(StoreScan.of(table, only(key), detail)));
        }
    }

    static KeyRange only(byte[] key) {
        return through(key, key);
    }

    private static KeyRange through(byte[] first, byte[] last) {
        return KeyRange.between(first, Arrays.copyOf(last, last.length + 1));
    }

    /**
     * Reads a sorted list of keys by scanning from the first key to the last. After 100 consecutive unrequested keys,
     * it starts a new scan at the next requested key.
     */
    @Override
    public void getAll(TableName table, List<byte[]> keys, ObjIntConsumer<@Nullable Revision> found)
            throws IOException {
        for (int done = 0; done < keys.size(); ) {
            ScanCursor entries =
                    scan(StoreScan.of(table, through(keys.get(done), keys.get(keys.size() - 1)), EntryDetail.VALUE));
            for (int unrequestedKeys = 0; done < keys.size() && unrequestedKeys < FIRST_PAGE; unrequestedKeys++) {
                Revision listed = entries.next() ? entries.entry().revision() : null;
                while (done < keys.size()) {
                    int order = listed == null ? -1 : Arrays.compareUnsigned(keys.get(done), listed.key());
                    if (order > 0) {
                        break;
                    }
                    found.accept(order == 0 ? listed : null, done++);
                    unrequestedKeys = 0;
                }
            }
        }
    }

    /**
     * Fetches a page of the given length, and pins the snapshot. If the server rejects that length, retries with the
     * server's default length.
     */
    private PagedQuery.Page page(Function<@Nullable Integer, ApiCall<PagedQuery.Page>> call, int length)
            throws IOException {
        PagedQuery.Page page;
        try {
            page = execute(call.apply(Math.min(length, PagedQuery.PAGE_MAX)));
        } catch (IllegalArgumentException e) {
            page = execute(call.apply(null));
        }
        pin(page.cut());
        return page;
    }

    @Override
    public ScanCursor scan(StoreScan scan) {
        PagedQuery listing = PagedQuery.scan(scan.table(), scan.range(), scan.reverse(), scan.expired());
        return new PagedEntries(cursor -> page(
                limit -> listing.page(scan.detail(), at(scan.table()), cursor, limit),
                cursor == null ? Math.max(1, Math.min(scan.expected(), FIRST_PAGE)) : PagedQuery.PAGE_MAX));
    }

    @Override
    public long count(TableName table, KeyRange range, Runnable cancellationCheck) throws IOException {
        long count = 0;
        String cursor = null;
        do {
            cancellationCheck.run();
            PagedQuery.Page part =
                    execute(PagedQuery.scan(table, range, false, false).count(at(table), cursor));
            pin(part.cut());
            count += part.count();
            cursor = part.cursor();
        } while (cursor != null);
        return count;
    }

    /**
     * Fetches one page of search results. Each result has a position from which the search can resume after it. That
     * position is a string: the number of entries or groups to skip in the server's page, a space, and the server's
     * cursor for that page.
     */
    @Override
    public SearchResultPage find(Query query, EntryDetail detail, Runnable cancellationCheck) throws IOException {
        cancellationCheck.run();
        PagedQuery listing = PagedQuery.find(query);
        if (query.isCounting() && !query.isGrouped()) {
            return matches(execute(listing.count(at(query.table()), null)), List.of(), List.of());
        }
        byte[] after = query.after();
        String[] position = (after == null ? "0 " : new String(after, StandardCharsets.UTF_8)).split(" ", 2);
        int seen = Integer.parseInt(position[0]);
        String cursor = position[position.length - 1];
        PagedQuery.Page page = page(
                limit -> listing.page(detail, at(query.table()), cursor.isEmpty() ? null : cursor, limit),
                seen + query.limit());
        List<SearchResultPage.Hit> hits = new ArrayList<>();
        for (int i = seen; i < page.entries().size(); i++) {
            Entry entry = page.entries().get(i);
            Revision revision = entry.revision();
            hits.add(new SearchResultPage.Hit(
                    revision.key(), revision.sequence(), position(i + 1, cursor), () -> entry));
        }
        List<Hits.Group> groups = new ArrayList<>();
        for (int i = seen; i < page.groups().size(); i++) {
            Hits.Group group = page.groups().get(i);
            groups.add(new Hits.Group(group.count(), group.values(), position(i + 1, cursor), group.currencies()));
        }
        return matches(page, hits, groups);
    }

    private static SearchResultPage matches(
            PagedQuery.Page page, List<SearchResultPage.Hit> hits, List<Hits.Group> groups) {
        String next = page.cursor();
        return new SearchResultPage(
                hits,
                next == null ? null : position(0, next),
                hits.isEmpty() ? page.count() : hits.size(),
                page.examined(),
                page.index(),
                page.gaps(),
                groups);
    }

    private static byte[] position(int seen, String cursor) {
        return (seen + " " + cursor).getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns a key's revisions in this snapshot. A server always lists the current history from its beginning, so
     * revisions before {@code from} and after the snapshot are filtered out here.
     */
    @Override
    public History history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        Cut pinned = cut;
        boolean sharded = pinned != null && pinned.hasShards() && !table.isSystem();
        long lastSequence = sharded ? sequenceOf(table, key) : Long.MAX_VALUE;
        long lastHeight = pinned == null || sharded ? Long.MAX_VALUE : pinned.height(0);
        ScanCursor all =
                new PagedEntries(cursor -> page(limit -> EntryCalls.history(table, key, cursor, limit), HISTORY_PAGE));
        List<Entry> revisions = new ArrayList<>();
        long bytes = 0;
        try {
            while (all.next()
                    && all.sequence() <= lastSequence
                    && all.entry().requirePlace().height() <= lastHeight) {
                if (revisions.size() == countMax || (bytes >= bytesMax && !revisions.isEmpty())) {
                    return new History(revisions, all.sequence());
                }
                if (all.sequence() >= from) {
                    byte[] value = all.entry().revision().value();
                    bytes += value == null ? 0 : value.length;
                    revisions.add(all.entry());
                }
            }
        } catch (CallException e) {
            if (!isAbsentKey(e)) {
                throw e;
            }
        }
        return new History(revisions, -1);
    }

    /**
     * Returns the sequence of a key's entry in this snapshot, or -1 if the key is absent. With shards, this sequence
     * bounds the key's history. A block height cannot, because a transaction that belongs to the snapshot may write the
     * key in a later block.
     */
    private long sequenceOf(TableName table, byte[] key) throws IOException {
        ScanCursor found = scan(new StoreScan(table, only(key), EntryDetail.KEY, false, true, 1));
        return found.next() ? found.sequence() : -1;
    }

    /**
     * Fetches one page of a diff. {@code named} is ignored, because the server decides which authors' names the caller
     * may see.
     */
    @Override
    public DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> named) throws IOException {
        Cut heights = cutOf(query.table());
        Long time = point.isPresent()
                ? Long.valueOf(ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()))
                : point.micros();
        ReadPoint end = heights == null ? point : point.dated(heights, time);
        DiffResult result;
        try {
            result = execute(DiffCalls.page(from, end, query, false));
        } catch (IllegalArgumentException e) {
            result = execute(DiffCalls.page(from, end, query, true));
        }
        pin(result.to().cut());
        point = result.to().in(point);
        return result;
    }

    @Override
    public ActivityResult activity(ActivityRequest request, Predicate<String> named) throws IOException {
        ReadPoint end = !request.to().isPresent() ? request.to() : cut == null ? point : point.cut(cut);
        try {
            return execute(DiffCalls.activity(request, end, false));
        } catch (IllegalArgumentException e) {
            if (request.hideBookkeeping() && ServerTexts.saysHideBookkeepingIsUnknown(e)) {
                return activity(
                        new ActivityRequest(request.from(), request.to(), request.query(), request.cursor()), named);
            }
            return execute(DiffCalls.activity(request, end, true));
        }
    }
}
