package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Hold;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TableRules;
import io.blockdb.db.diff.LargeValues;
import io.blockdb.service.ActivityReader;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Consistency;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Replica;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The {@link StoreSnapshot} of a sharded database: reads all shards at the heights of one {@link Cut}.
 *
 * @param first this member's replica of shard 0, which stores the principals and so resolves author names
 * @param at the read point that the caller requested
 * @param taken when the snapshot was taken, in microseconds since the Unix epoch
 */
record CrossShardSnapshot(CrossShardReads reads, Replica first, Cut cut, ReadPoint at, long taken)
        implements StoreSnapshot, ActivityReader.Ledgers {
    static CrossShardSnapshot of(CrossShardReads reads, Replica first, ReadPoint at) throws IOException {
        Cut cut = at.cut() == null && at.micros() != null ? existing(() -> reads.cutOf(at)) : reads.cutOf(at);
        return new CrossShardSnapshot(reads, first, cut, at, reads.now());
    }

    /**
     * Returns the time that this snapshot represents, in microseconds since the Unix epoch. That is the requested time,
     * if there is one. For a snapshot of the present, it is when the snapshot was taken. Otherwise it is the latest
     * block timestamp in the snapshot.
     */
    private long time() throws IOException {
        Long micros = at.micros();
        return micros != null ? Math.max(0, micros) : at.isPresent() ? taken : existing(() -> reads.time(cut));
    }

    /**
     * Runs a read at a point in time that a client chose, and throws {@link NoSuchMomentException} if that point does
     * not exist.
     */
    static <T> T existing(Task<T> read) throws IOException {
        try {
            return read.run();
        } catch (IllegalArgumentException e) {
            throw new NoSuchMomentException(e);
        }
    }

    /**
     * Converts a revision to an entry, fetching its block and author from its shard if {@code detail} requires them.
     *
     * @param block the revision's block, or null if it is not known yet
     */
    static Entry entry(
            CrossShardReads reads, Replica first, Revision revision, @Nullable BlockInfo block, EntryDetail detail)
            throws IOException {
        String ledger = reads.ledgerOf(revision.table(), revision.key());
        if (revision.sequence() < 0 || !detail.has(EntryDetail.PLACE)) {
            return new Entry(revision, ledger, null, null);
        }
        if (block != null && !detail.has(EntryDetail.AUTHOR)) {
            return new Entry(revision, ledger, BlockRef.of(block), null);
        }
        ShardReader.Origin origin = reads.origin(revision.table(), revision.key(), revision.sequence());
        return new Entry(
                revision,
                ledger,
                BlockRef.of(origin.block()),
                detail.has(EntryDetail.AUTHOR) ? Entry.Author.of(origin.author(), first) : null);
    }

    private Entry entry(TableName table, ShardRow row, @Nullable BlockInfo block, EntryDetail detail)
            throws IOException {
        at.values().accept(row.leftOut());
        return entry(reads, first, reads.revision(table, row), block, detail);
    }

    private static TableName requireUserTable(TableName table) {
        if (table.isSystem()) {
            throw new IllegalArgumentException("each ledger has a table '" + table + "' of its own: name a ledger");
        }
        return table;
    }

    @Override
    public long entries() throws IOException {
        return existing(() -> reads.entries(cut));
    }

    @Override
    public long nextSequence(TableName table, byte[] key) throws IOException {
        return existing(() -> reads.entriesOfShard(table, key, cut));
    }

    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        TableName checked = requireUserTable(table);
        CrossShardReads.LocatedRow found = existing(() -> Optional.ofNullable(
                        at.sinceExpired() ? reads.findAsOf(checked, key, cut, time()) : reads.find(checked, key, cut)))
                .orElse(null);
        return found == null ? null : entry(table, found.row(), found.block(), detail);
    }

    @Override
    public ScanCursor scan(StoreScan scan) throws IOException {
        ShardScanSpec spec = new ShardScanSpec(
                requireUserTable(scan.table()),
                scan.range(),
                scan.reverse(),
                scan.detail() == EntryDetail.KEY,
                scan.expired() || at.sinceExpired());
        long expiryTime = at.sinceExpired() && !scan.expired() ? time() : 0;
        MergedRows rows = existing(() -> reads.list(spec, scan.expected(), cut, at.values()));
        return new ScanCursor() {
            private @Nullable ShardRow row;

            @Override
            public boolean next() throws IOException {
                // Consume the current row only now, because consuming it may fetch another page.
                do {
                    if (row != null) {
                        rows.next();
                    }
                    row = rows.peek();
                } while (row != null && expiryTime > 0 && hadExpired(row));
                return row != null;
            }

            private boolean hadExpired(ShardRow listed) throws IOException {
                long expiresAt = reads.revision(scan.table(), listed).expiresAt();
                return expiresAt != 0 && expiresAt <= expiryTime;
            }

            @Override
            public byte[] key() {
                return Objects.requireNonNull(row).key();
            }

            @Override
            public long sequence() {
                return Objects.requireNonNull(row).sequence();
            }

            @Override
            public long expiresAt() {
                return Objects.requireNonNull(row).expiresAt();
            }

            @Override
            public Entry entry() throws IOException {
                return CrossShardSnapshot.this.entry(scan.table(), Objects.requireNonNull(row), null, scan.detail());
            }

            @Override
            public void close() {
                rows.clear();
            }
        };
    }

    /** Runs a query on all shards. The query's limit on examined entries applies to each shard separately. */
    @Override
    public SearchResultPage find(Query query, EntryDetail detail, Runnable goingOn) throws IOException {
        TableName table = requireUserTable(query.table());
        CrossShardSearch.Page found =
                at.sinceExpired() ? reads.searchAsOf(query, cut, time()) : reads.search(query, cut, goingOn);
        List<SearchResultPage.Hit> hits = found.hits().stream()
                .map(hit -> new SearchResultPage.Hit(
                        hit.row().key(),
                        hit.row().sequence(),
                        hit.position(),
                        () -> entry(table, hit.row(), null, detail)))
                .toList();
        return new SearchResultPage(hits, found.next(), found.rest());
    }

    @Override
    public History history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        ShardReader.HistoryRange span =
                new ShardReader.HistoryRange(requireUserTable(table), key, from, countMax, bytesMax);
        ShardReader.History page = existing(() -> reads.history(span, cut));
        List<Entry> revisions = new ArrayList<>();
        for (ShardReader.HistoryRow past : page.revisions()) {
            at.values().accept(past.row().leftOut());
            revisions.add(new Entry(
                    reads.revision(table, past.row()),
                    reads.ledgerOf(table, key),
                    BlockRef.of(past.origin().block()),
                    Entry.Author.of(past.origin().author(), first)));
        }
        return new History(revisions, page.next());
    }

    @Override
    public DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> named) throws IOException {
        TableName table = requireUserTable(query.table());
        CrossShardSnapshot earlier =
                from == null ? null : from.isPresent() && at.isPresent() ? this : of(reads, first, from);
        DatedCut start = earlier == null ? null : new DatedCut(earlier.cut, earlier.time());
        DatedCut end = new DatedCut(cut, time());
        LargeValues.Loader values = (key, value) -> entry(
                        table,
                        new ShardRow(key, value.sequence(), null, value.length(), 0, -1),
                        null,
                        EntryDetail.VALUE)
                .revision();
        return DiffResult.read(
                start,
                end,
                query,
                first,
                named,
                (pageQuery, warnings) ->
                        LargeValues.load(reads.diff(start, end, pageQuery, warnings), pageQuery, values),
                pageQuery -> reads.diff(null, end, pageQuery, warning -> {}));
    }

    @Override
    public ActivityResult activity(ActivityRequest request, Predicate<String> named) throws IOException {
        return new ActivityReader(first, new DatedCut(cut, time()), this).read(request, named);
    }

    @Override
    public Cut cutOf(ReadPoint past) throws IOException {
        return of(reads, first, past).cut;
    }

    @Override
    public List<ActivityReader.Part> pages(
            Cut from, Cut to, ActivityQuery query, List<Long> remaining, Consumer<String> warnings) throws IOException {
        return existing(() -> reads.activity(from, to, query, remaining, warnings));
    }

    @Override
    public List<Table> tables(boolean sizes) throws IOException {
        List<CrossShardReads.Table> found = existing(() -> reads.tables(sizes, cut));
        Snapshot rules = firstShard();
        List<Table> tables = new ArrayList<>();
        for (CrossShardReads.Table table : found) {
            tables.add(new Table(
                    table.info(),
                    sizes && !cut.isOfFirstShard() ? table.size() : null,
                    rules.retention(table.info().name()),
                    rules.isProved(table.info().name())));
        }
        return tables;
    }

    @Override
    public TableRules rules() throws IOException {
        return firstShard().rules();
    }

    @Override
    public List<Hold> holds() throws IOException {
        return firstShard().holds();
    }

    /**
     * Returns the local replica of shard 0 at this snapshot's height, catching up first if necessary. That suffices for
     * constraints, retention rules and legal holds, because shard 0 commits all changes to them.
     */
    private Snapshot firstShard() throws IOException {
        if (first.database().snapshot().height() < cut.height(0)) {
            Task.await(first.awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
        return existing(() -> first.database().snapshotAt(cut.height(0)));
    }
}
