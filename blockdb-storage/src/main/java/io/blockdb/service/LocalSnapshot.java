package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.Hits;
import io.blockdb.db.Hold;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TableRules;
import io.blockdb.db.TableSize;
import io.blockdb.db.diff.ActivityScan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link StoreSnapshot} of one ledger in this process.
 *
 * @param isPresent whether the snapshot was opened at the present, rather than at a given height or time
 */
record LocalSnapshot(Replica replica, BlockDb db, Snapshot snapshot, boolean isPresent)
        implements StoreSnapshot, ActivityReader.Ledgers {
    /** Wraps a revision in an {@link Entry}, and looks up its block and author if {@code detail} includes them. */
    static Entry entry(Replica replica, BlockDb db, Revision revision, EntryDetail detail) throws IOException {
        long sequence = revision.sequence();
        return new Entry(
                revision,
                LocalStore.ledgerOf(db),
                sequence >= 0 && detail.has(EntryDetail.PLACE) ? BlockRef.of(db.blockOf(sequence)) : null,
                sequence >= 0 && detail.has(EntryDetail.AUTHOR)
                        ? Entry.Author.of(db.authorOf(sequence), replica)
                        : null);
    }

    @Override
    public Cut cut() {
        return new Cut(List.of(snapshot.height()));
    }

    @Override
    public long entries() {
        return snapshot.sequence();
    }

    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        Revision revision = snapshot.find(table, key);
        return revision == null ? null : entry(replica, db, revision, detail);
    }

    @Override
    public ScanCursor scan(StoreScan scan) throws IOException {
        Cursor cursor = (scan.expired() ? snapshot.withExpired() : snapshot).cursor(scan.table(), scan.range());
        return new ScanCursor() {
            private boolean begun;

            @Override
            public boolean next() throws IOException {
                boolean first = !begun;
                begun = true;
                return !scan.reverse() ? cursor.next() : first ? cursor.last() : cursor.previous();
            }

            @Override
            public byte[] key() {
                return cursor.key();
            }

            @Override
            public long sequence() {
                return cursor.sequence();
            }

            @Override
            public long expiresAt() {
                return cursor.expiresAt();
            }

            @Override
            public Entry entry() throws IOException {
                return LocalSnapshot.entry(replica, db, cursor.revision(), scan.detail());
            }

            @Override
            public void close() throws IOException {
                cursor.close();
            }
        };
    }

    @Override
    public SearchResultPage find(Query query, EntryDetail detail, Runnable cancellationCheck) throws IOException {
        Hits found = snapshot.search(query, cancellationCheck);
        List<SearchResultPage.Hit> hits = found.hits().stream()
                .map(hit -> new SearchResultPage.Hit(
                        hit.key(),
                        hit.sequence(),
                        hit.position(),
                        () -> entry(replica, db, snapshot.read(query.table(), hit), detail)))
                .toList();
        return new SearchResultPage(hits, found.next(), found);
    }

    @Override
    public History history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        return withAuthors(snapshot.history(table, key, from, countMax, bytesMax));
    }

    @Override
    public History reversedHistory(TableName table, byte[] key, long from, int countMax, long bytesMax)
            throws IOException {
        return withAuthors(snapshot.reversedHistory(table, key, from, countMax, bytesMax));
    }

    private History withAuthors(HistoryPage page) throws IOException {
        List<Entry> revisions = new ArrayList<>();
        for (Revision revision : page.revisions()) {
            revisions.add(entry(replica, db, revision, EntryDetail.AUTHOR));
        }
        return new History(revisions, page.next());
    }

    @Override
    public List<Table> tables(boolean sizes) throws IOException {
        List<Table> tables = new ArrayList<>();
        for (TableInfo table : snapshot.tables()) {
            tables.add(new Table(
                    table,
                    sizes ? TableSize.of(db, table.name()) : null,
                    snapshot.retention(table.name()),
                    snapshot.isProved(table.name())));
        }
        return tables;
    }

    @Override
    public TableRules rules() throws IOException {
        return snapshot.rules();
    }

    @Override
    public List<Hold> holds() throws IOException {
        return snapshot.holds();
    }

    @Override
    public DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> nameVisible)
            throws IOException {
        Snapshot start = from == null ? null : start(from);
        return DiffResult.read(
                start == null ? null : dated(start),
                dated(snapshot),
                query,
                replica,
                nameVisible,
                (pageQuery, warnings) -> snapshot.diffByIds(start, pageQuery, warnings),
                pageQuery -> snapshot.diffByIds(null, pageQuery));
    }

    private @Nullable Snapshot start(ReadPoint from) throws IOException {
        Long micros = from.micros();
        if (from.cut() == null
                && micros != null
                && (snapshot.height() < 0 || micros < db.block(0).timestamp())) {
            return null;
        }
        return from.isPresent() && isPresent ? snapshot : LocalStore.snapshot(db, from);
    }

    private static DatedCut dated(Snapshot snapshot) {
        return new DatedCut(
                new Cut(List.of(snapshot.height())), snapshot.withSinceExpired().timeMicros());
    }

    @Override
    public ActivityResult activity(ActivityRequest request, Predicate<String> nameVisible) throws IOException {
        return new ActivityReader(replica, dated(snapshot), this).read(request, nameVisible);
    }

    @Override
    public Cut cutOf(ReadPoint at) throws IOException {
        Snapshot past = start(at);
        return new Cut(List.of(past == null ? Math.min(0, snapshot.height()) : past.height()));
    }

    @Override
    public List<ActivityReader.Part> pages(
            Cut from, Cut to, ActivityQuery query, List<Long> remaining, Consumer<String> warnings) throws IOException {
        ActivityScan.Bound start = new ActivityScan.Bound(at(from).sequence(), Map.of());
        Snapshot end = at(to);
        ActivityPage page = end.activity(
                start, new ActivityScan.Bound(end.sequence(), Map.of()), query, remaining.get(0), warnings);
        return List.of(new ActivityReader.Part(start.entries(), page));
    }

    private Snapshot at(Cut cut) throws IOException {
        return cut.equals(cut()) ? snapshot : LocalStore.snapshot(db, ReadPoint.NOW.cut(cut));
    }
}
