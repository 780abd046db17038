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
 * The read interface of one shard. Every call is safe to repeat. A {@link Cut} argument selects a cross-shard snapshot.
 * Where it is null, the read sees every write that was acknowledged before the call.
 *
 * <p>A released method never changes, so several reads exist in an older and a newer form.
 */
@Calls.ReleasedAs("Source")
interface ShardReader {
    /** The time argument of {@link #head} that selects the newest block. */
    long NOW = -1;

    /**
     * A shard's state at the end of a block.
     *
     * @param height the height of that block
     * @param entries the number of entries up to and including that block
     * @param needs the dependencies that the requested blocks have on entries of other shards
     */
    record Head(long height, long entries, List<ShardLedger.Dependency> needs) {}

    /**
     * A version stamp for a set of keys in one shard. Equal stamps show that the keys have not changed.
     *
     * @param height the shard's height when the keys were read
     * @param newest the highest sequence number among the keys' entries, or -1 if there are none
     * @param whole false if a committed transaction had not yet applied its write to one of the keys
     */
    record Stamp(long height, long newest, boolean whole) {}

    /**
     * One page of a scan.
     *
     * @param more whether more keys may follow
     * @param entries the number of entries in the snapshot that was read, for a later condition on the range
     * @param time the time of that snapshot, in microseconds since the Unix epoch
     */
    record Page(List<ShardRow> rows, boolean more, long entries, long time) {}

    /** The block and the author of an entry. */
    record Origin(BlockInfo block, String author) {}

    /**
     * Selects a page of a key's history. The components are the arguments of
     * {@link Snapshot#history(TableName, byte[], long, int, long)}.
     */
    record HistoryRange(TableName table, byte[] key, long from, int countMax, long bytesMax) {}

    /** One revision in a key's history. For a delete, the row has neither a value nor an erasure. */
    record HistoryRow(ShardRow row, Origin origin) {}

    /**
     * The wire form of a {@link HistoryPage}.
     *
     * @param next the sequence number of the next revision, or -1 if there is none
     */
    record History(List<HistoryRow> revisions, long next) {}

    /** The wire form of a {@link Query}, without its continuation position, projection or grouping. */
    record BasicQuery(TableName table, String where, String order, int limit, long scanMax, boolean counting) {
        Query query() {
            Query query = Query.of(table).where(where).order(order).limit(limit).scanMax(scanMax);
            return counting ? query.counting() : query;
        }
    }

    /** The wire form of a {@link Query}, including its projection, grouping and aggregates. */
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

    /** The wire form of a {@link DiffQuery} that all releases support. It lacks the filter on a changed field. */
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

    /**
     * The wire form of an {@link ActivityQuery} that all releases support. It lacks the filters on reference, key,
     * changed field and scope.
     */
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

    /** A page of changes, with warnings about entries that the filters excluded but that may be relevant. */
    record DiffWithWarnings(DiffPage page, List<String> warnings) {}

    /** A page of the audit trail, with warnings about entries that the filters excluded but that may be relevant. */
    record ActivityWithWarnings(ActivityReader.Part part, List<String> warnings) {}

    /** The form of {@link DiffTotals} that older releases send, without the report of unreadable fields. */
    record BasicTotals(List<Long> counts, List<DiffTotals.Sum> sums, List<String> currencies) {}

    /** The form of {@link DiffPage} that older releases send, without the report of unreadable fields. */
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
     * Catches up with the shard's leader, and returns the state after the last block whose timestamp is at most
     * {@code time}. If there is no such block, returns the state after the first block.
     *
     * @param time in microseconds since the Unix epoch, or {@link #NOW}
     * @param from the sequence number from which dependencies are listed; {@link Long#MAX_VALUE} lists none
     */
    Head head(long time, long from) throws IOException;

    long entries(Cut cut) throws IOException;

    /**
     * Returns the ids of the transactions that committed within a cross-shard snapshot, but whose writes to a table
     * this shard applied only after the snapshot.
     */
    List<String> late(TableName table, Cut cut) throws IOException;

    Stamp stamp(TableName table, List<byte[]> keys) throws IOException;

    /** Returns a key's newest entry with its block, or empty if the key is absent. */
    Optional<CrossShardReads.LocatedRow> find(TableName table, byte[] key, @Nullable Cut cut) throws IOException;

    /** Returns a key's entry with the given sequence number, including its value, however large. */
    @Calls.LargeAnswer
    ShardRow fetch(TableName table, byte[] key, long sequence) throws IOException;

    Origin origin(long sequence) throws IOException;

    /** Returns the id of the transaction that wrote an entry, or empty if none did. Release 0.4.0 lacks this call. */
    Optional<String> transactionOf(long sequence) throws IOException;

    /**
     * Returns the shard's recording gaps (breaks), both written and pending, in the format of {@code BreaksFile}.
     * Release 0.4.0 lacks this call.
     */
    byte[] breaks() throws IOException;

    /** Returns the key of the entry with a sequence number, or empty if the table has no such entry. */
    Optional<byte[]> keyAt(TableName table, long sequence) throws IOException;

    /** Returns a page of a key's history, omitting large values. */
    History revisions(HistoryRange span, Cut cut) throws IOException;

    /** Returns a page of a key's history, including large values. Used when either member lacks {@link #revisions}. */
    History history(HistoryRange span, Cut cut) throws IOException;

    Page list(ShardScanSpec spec, int limit, @Nullable Cut cut) throws IOException;

    /** Runs a query without projection or grouping. Used when either member lacks {@link #inquire}. */
    CrossShardSearch.Result search(BasicQuery question, byte @Nullable [] after, Cut cut) throws IOException;

    CrossShardSearch.Answer inquire(ExtendedQuery inquiry, byte @Nullable [] after, Cut cut) throws IOException;

    /**
     * Runs a grouped query, and also returns the currencies of each group.
     *
     * @param time the time at which expiry is evaluated, in microseconds since the Unix epoch, or null for the
     *     present time
     */
    CrossShardSearch.Sums sum(ExtendedQuery inquiry, byte @Nullable [] after, Cut cut, @Nullable Long time)
            throws IOException;

    List<CrossShardReads.Table> tables(boolean sizes, @Nullable Cut cut) throws IOException;

    /**
     * Returns the timestamp of this shard's last block in a cross-shard snapshot, in microseconds since the Unix epoch.
     */
    long time(Cut cut) throws IOException;

    /**
     * Runs a query with expiry evaluated at the snapshot's time, so that it also finds entries that have expired since.
     */
    CrossShardSearch.Answer inquireAsOf(ExtendedQuery inquiry, byte @Nullable [] after, DatedCut at) throws IOException;

    /**
     * Returns a page of the changes between two snapshots, omitting large values. The gaps are the fields that the
     * query's condition could not read.
     */
    DiffPage diffWithGaps(@Nullable DatedCut from, DatedCut to, BasicDiffQuery query) throws IOException;

    /**
     * Returns a page of changes without the report of unreadable fields. Used when either member lacks
     * {@link #diffWithGaps}.
     */
    BasicDiff diff(@Nullable DatedCut from, DatedCut to, BasicDiffQuery query) throws IOException;

    /**
     * Returns a page of the audit trail between two cross-shard snapshots.
     *
     * @param remaining how many of the period's entries, counted from the oldest, have not been read yet
     */
    ActivityReader.Part activity(Cut from, Cut to, BasicActivityQuery query, long remaining) throws IOException;

    /** Returns a page of changes, and supports the filter on a changed field. Release 0.3.0 lacks this call. */
    DiffPage filteredDiff(@Nullable DatedCut from, DatedCut to, DiffQuery query) throws IOException;

    /** Returns a page of the audit trail, and supports all filters. Release 0.3.0 lacks this call. */
    ActivityReader.Part filteredActivity(Cut from, Cut to, ActivityQuery query, long remaining) throws IOException;

    /**
     * Returns the result of {@link #filteredDiff} with warnings about excluded entries. Release 0.4.0 lacks this call.
     */
    DiffWithWarnings diffWithWarnings(@Nullable DatedCut from, DatedCut to, DiffQuery query) throws IOException;

    /**
     * Returns the result of {@link #filteredActivity} with warnings about excluded entries. Release 0.4.0 lacks this
     * call.
     */
    ActivityWithWarnings activityWithWarnings(Cut from, Cut to, ActivityQuery query, long remaining) throws IOException;

    DueCount countDue(TableName table, long seconds) throws IOException;
}
