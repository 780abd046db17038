package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.DueCount;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.Snapshot;
import io.blockdb.raft.calls.Calls;
import io.blockdb.service.ActivityReader;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one shard. Every call can be repeated. Without a cut, a read sees every write that was acknowledged
 * before it.
 */
@Calls.ReleasedAs("Source")
interface ShardReader {
    /** In place of a time: the newest block. */
    long NOW = -1;

    /** The end of a block, and what the blocks before it need of other ledgers. */
    record Head(long height, long entries, List<ShardLedger.Dependency> needs) {}

    /**
     * The state of some keys.
     *
     * @param newest the highest sequence of their entries, or -1
     * @param whole whether no committed transaction has yet to write one of them
     */
    record Stamp(long height, long newest, boolean whole) {}

    /**
     * The first keys of a listing.
     *
     * @param more whether keys may follow
     * @param entries with {@code time}, what a condition needs to know of the snapshot that was read
     */
    record Page(List<ShardRow> rows, boolean more, long entries, long time) {}

    /** The block and the author of an entry. */
    record Origin(BlockInfo block, String author) {}

    /**
     * Which revisions of a key to read: the arguments of {@link Snapshot#history(TableName, byte[], long, int, long)}.
     */
    record HistoryRange(TableName table, byte[] key, long from, int countMax, long bytesMax) {}

    /** A revision. A delete has neither a value nor an erasure. */
    record HistoryRow(ShardRow row, Origin origin) {}

    /** As {@link HistoryPage}. */
    record History(List<HistoryRow> revisions, long next) {}

    /** A {@link Query} without its position. */
    record BasicQuery(TableName table, String where, String order, int limit, long scanMax, boolean counting) {
        Query query() {
            Query query = Query.of(table).where(where).order(order).limit(limit).scanMax(scanMax);
            return counting ? query.counting() : query;
        }
    }

    /** A {@link Query} with what it shows, or with its groups. */
    record ExtendedQuery(
            BasicQuery question, String fields, String groupBy, String sum, String min, String max, boolean indexed) {
        static ExtendedQuery of(Query query) {
            return new ExtendedQuery(
                    new BasicQuery(
                            query.table(),
                            query.where(),
                            query.order(),
                            query.limit(),
                            query.scanMax(),
                            query.isCounting()),
                    query.fields(),
                    query.groupBy(),
                    query.sum(),
                    query.min(),
                    query.max(),
                    query.mayUseIndex());
        }

        Query query() {
            Query query = question.query()
                    .fields(fields)
                    .groupBy(groupBy)
                    .sum(sum)
                    .min(min)
                    .max(max);
            return indexed ? query : query.withoutIndex();
        }
    }

    /** A {@link DiffQuery} without a changed field. */
    record BasicDiffQuery(
            TableName table,
            KeyRange range,
            List<RecordChange.Kind> kinds,
            List<String> authors,
            String where,
            String sum,
            DiffQuery.Content output,
            int limit,
            byte @Nullable [] position) {
        static BasicDiffQuery of(DiffQuery all) {
            return new BasicDiffQuery(
                    all.table(),
                    all.range(),
                    all.kinds(),
                    all.authors(),
                    all.where(),
                    all.sum(),
                    all.output(),
                    all.limit(),
                    all.position());
        }

        DiffQuery query() {
            return new DiffQuery(table, range, kinds, authors, where, sum, output, limit, position);
        }
    }

    /** An {@link ActivityQuery} for records with any reference, key and field. */
    record BasicActivityQuery(
            @Nullable List<TableName> tables,
            @Nullable List<TableName> readable,
            List<RecordChange.Kind> kinds,
            List<String> authors,
            String where,
            boolean keysOnly,
            int limit) {
        static BasicActivityQuery of(ActivityQuery all) {
            return new BasicActivityQuery(
                    all.tables(), all.readable(), all.kinds(), all.authors(), all.where(), all.keysOnly(), all.limit());
        }

        ActivityQuery query() {
            return new ActivityQuery(tables, readable, kinds, authors, where, keysOnly, limit);
        }
    }

    /** A page of changes, with the warnings of entries that its filters leave out. */
    record DiffWithWarnings(DiffPage page, List<String> warnings) {}

    /** The same for activity. */
    record ActivityWithWarnings(ActivityReader.Part part, List<String> warnings) {}

    /** {@link DiffTotals} without gaps. */
    record BasicTotals(List<Long> counts, List<DiffTotals.Sum> sums, List<String> currencies) {}

    /** A {@link DiffPage} without gaps. */
    record BasicDiff(List<RecordChange> changes, BasicTotals totals, byte @Nullable [] next, long examined) {
        static BasicDiff of(DiffPage page) {
            DiffTotals all = page.totals();
            return new BasicDiff(
                    page.changes(),
                    new BasicTotals(all.counts(), all.sums(), all.currencies()),
                    page.next(),
                    page.examined());
        }

        DiffPage page(long compared) {
            return new DiffPage(
                    changes,
                    new DiffTotals(totals.counts, totals.sums, totals.currencies, compared, List.of()),
                    next,
                    examined);
        }
    }

    /**
     * The newest block, or the last one that is not later than a time.
     *
     * @param from the first sequence whose needs are listed
     */
    Head head(long time, long from) throws IOException;

    long entries(Cut cut) throws IOException;

    /** The transactions that are committed in a cut, and write to a table of this shard after it. */
    List<String> late(TableName table, Cut cut) throws IOException;

    Stamp stamp(TableName table, List<byte[]> keys) throws IOException;

    /** A key with its block, if it is present. */
    Optional<CrossShardReads.LocatedRow> find(TableName table, byte[] key, @Nullable Cut cut) throws IOException;

    /** The entry of a key with a sequence, with its value however large. */
    @Calls.LargeAnswer
    ShardRow fetch(TableName table, byte[] key, long sequence) throws IOException;

    Origin origin(long sequence) throws IOException;

    /** The transaction that has written an entry, if one has. Members of 0.4.0 do not know this. */
    Optional<String> transactionOf(long sequence) throws IOException;

    /** The written and the waiting breaks, in the format of {@code BreaksFile}. Members of 0.4.0 do not know this. */
    byte[] breaks() throws IOException;

    /** The key of an entry, if there is such an entry in a table. */
    Optional<byte[]> keyAt(TableName table, long sequence) throws IOException;

    /** A page of a history, without large values. */
    History revisions(HistoryRange span, Cut cut) throws IOException;

    /** As {@link #revisions} with all values, between members of which one does not know that. */
    History history(HistoryRange span, Cut cut) throws IOException;

    Page list(ShardScanSpec spec, int limit, @Nullable Cut cut) throws IOException;

    /** As {@link #inquire}, between members of which one does not know that. */
    CrossShardSearch.Result search(BasicQuery question, byte @Nullable [] after, Cut cut) throws IOException;

    CrossShardSearch.Answer inquire(ExtendedQuery inquiry, byte @Nullable [] after, Cut cut) throws IOException;

    /** As {@link #inquire}, for groups with their currencies. The time decides what has expired; null is now. */
    CrossShardSearch.Sums sum(ExtendedQuery inquiry, byte @Nullable [] after, Cut cut, @Nullable Long time)
            throws IOException;

    List<CrossShardReads.Table> tables(boolean sizes, @Nullable Cut cut) throws IOException;

    /** The time of this shard's newest block in a cut. */
    long time(Cut cut) throws IOException;

    /** As {@link #inquire}, with the entries that have expired since. */
    CrossShardSearch.Answer inquireAsOf(ExtendedQuery inquiry, byte @Nullable [] after, DatedCut at) throws IOException;

    /** A page of changes, without large values. */
    DiffPage diffWithGaps(@Nullable DatedCut from, DatedCut to, BasicDiffQuery query) throws IOException;

    /** As {@link #diffWithGaps}, between members of which one does not know that. */
    BasicDiff diff(@Nullable DatedCut from, DatedCut to, BasicDiffQuery query) throws IOException;

    /** A page of activity, from so many of the oldest entries between two cuts. */
    ActivityReader.Part activity(Cut from, Cut to, BasicActivityQuery query, long remaining) throws IOException;

    /** As {@link #diffWithGaps}, with a filter that members of 0.3.0 do not know. */
    DiffPage filteredDiff(@Nullable DatedCut from, DatedCut to, DiffQuery query) throws IOException;

    /** As {@link #activity}, with filters that members of 0.3.0 do not know. */
    ActivityReader.Part filteredActivity(Cut from, Cut to, ActivityQuery query, long remaining) throws IOException;

    /** As {@link #filteredDiff}, with warnings that members of 0.4.0 do not know. */
    DiffWithWarnings diffWithWarnings(@Nullable DatedCut from, DatedCut to, DiffQuery query) throws IOException;

    /** As {@link #filteredActivity}, with warnings that members of 0.4.0 do not know. */
    ActivityWithWarnings activityWithWarnings(Cut from, Cut to, ActivityQuery query, long remaining) throws IOException;

    DueCount countDue(TableName table, long seconds) throws IOException;
}
