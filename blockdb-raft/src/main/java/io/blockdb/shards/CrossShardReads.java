package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DueCount;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LockedException;
import io.blockdb.db.Operation;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TableSize;
import io.blockdb.db.copies.BreakList;
import io.blockdb.db.find.JointAuthors;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.raft.calls.ReleasedTexts;
import io.blockdb.service.ActivityReader;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.NotServedException;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads over several shards. No read sees half of a transaction.
 *
 * <p>Threading: any thread. Calls block.
 */
public final class CrossShardReads {
    /** A cut at a time is closed if the clocks of the leaders differed by less than this. */
    private static final long SKEW_MICROS = MomentProof.SLACK_MICROS;

    /**
     * The first step of {@link #beforeLate}. An idle shard ends its part of a transaction about this long after the
     * commit.
     */
    private static final long STEP_BACK_MICROS = 50_000;

    /** After so many rounds with different results, a read of several keys locks them. */
    private static final int ROUNDS = 4;

    private static final int LOCKED_ATTEMPTS = 3;

    private final ShardRouter router;
    private final TwoPhaseCoordinator coordinator;

    /**
     * A present key.
     *
     * @param row its newest entry
     * @param block the block of that entry
     */
    public record LocatedRow(ShardRow row, BlockInfo block) {}

    /**
     * A table.
     *
     * @param info its properties
     * @param size its current size; 0 unless it was asked for
     */
    public record Table(TableInfo info, TableSize size) {}

    CrossShardReads(ShardRouter router, TwoPhaseCoordinator coordinator) {
        this.router = router;
        this.coordinator = coordinator;
    }

    /**
     * A closed cut: it has each transaction whole or not at all, and every write that was acknowledged before this
     * call.
     *
     * <p>All shards are asked twice. The true state between the two rounds is closed, so blocks of the first round need
     * nothing that the second one lacks. Later blocks are dropped while they do, which ends at that state at the
     * latest.
     */
    public Cut cut() throws IOException {
        return closed(ShardReader.NOW, ShardReader.NOW);
    }

    /**
     * The closed cut of the blocks that are not later than a time, in microseconds since the Unix epoch.
     *
     * @throws IllegalArgumentException if the time has not come yet
     */
    public Cut cutAt(long micros) throws IOException {
        if (micros > coordinator.now()) {
            throw new IllegalArgumentException(TimeText.of(micros) + " has not come yet");
        }
        return closed(Math.max(0, micros - SKEW_MICROS), Math.max(0, micros));
    }

    private Cut closed(long earlier, long later) throws IOException {
        List<ShardReader.Head> first =
                router.each(router.all(), shard -> router.read(shard, source -> source.head(earlier, Long.MAX_VALUE)));
        List<ShardReader.Head> heads = router.each(
                router.all(),
                shard -> router.read(
                        shard, source -> source.head(later, first.get(shard).entries())));
        return largestClosedCut(heads, router.layout());
    }

    /** Drops blocks from the ends of the shards until no remaining block depends on an entry that is missing. */
    static Cut largestClosedCut(List<ShardReader.Head> ends, ShardLayout layout) {
        List<ShardReader.Head> heads = new ArrayList<>(ends);
        for (boolean dropped = true; dropped; ) {
            dropped = false;
            for (int shard = 0; shard < heads.size(); shard++) {
                for (ShardLedger.Dependency need : heads.get(shard).needs()) {
                    if (need.height() <= heads.get(shard).height()
                            && need.sequence()
                                    >= heads.get(layout.shardOf(need.ledger())).entries()) {
                        heads.set(
                                shard,
                                new ShardReader.Head(
                                        need.height() - 1,
                                        need.firstSequence(),
                                        heads.get(shard).needs()));
                        dropped = true;
                    }
                }
            }
        }
        return new Cut(heads.stream().map(ShardReader.Head::height).toList());
    }

    /** The ids of the transactions that are committed in a cut, and write to a table after it. */
    public List<String> late(TableName table, Cut cut) throws IOException {
        return router.each(router.all(), shard -> router.read(shard, source -> source.late(table, cut))).stream()
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /**
     * A cut within the given one that precedes the commits of all its {@link #late} transactions. Without any, the cut
     * itself.
     */
    Cut beforeLate(TableName table, Cut cut) throws IOException {
        Set<String> late = Set.copyOf(late(table, cut));
        if (late.isEmpty()) {
            return cut;
        }
        long time = Math.min(time(cut), coordinator.now());
        // This ends at the first blocks at the latest.
        for (long back = STEP_BACK_MICROS; ; back *= 2) {
            Cut then = cutAt(time - back);
            Cut earlier = new Cut(IntStream.range(0, cut.heights().size())
                    .mapToObj(shard -> Math.min(cut.height(shard), then.height(shard)))
                    .toList());
            if (Collections.disjoint(late, late(table, earlier))) {
                return earlier;
            }
        }
    }

    /**
     * A cut at which some keys are as they all were at one instant during this call. It is not valid for other keys.
     *
     * @throws LockedException if the keys keep changing
     */
    public Cut cutOf(TableName table, List<byte[]> keys) throws IOException {
        ShardLayout layout = router.layout();
        Map<Integer, List<byte[]>> byShard =
                keys.stream().collect(Collectors.groupingBy(key -> layout.shardOf(table, key)));
        Cut cut = readTwice(table, byShard);
        for (int attempt = 0; cut == null && attempt < LOCKED_ATTEMPTS; attempt++) {
            cut = readLocked(table, byShard);
        }
        if (cut == null) {
            throw new LockedException(null, "the keys changed during every attempt to read them together");
        }
        return cut;
    }

    /** Reads until two rounds in a row find the same entries; one shard needs one round. Null if they never do. */
    private @Nullable Cut readTwice(TableName table, Map<Integer, List<byte[]>> keys) throws IOException {
        List<Integer> shards = List.copyOf(keys.keySet());
        List<ShardReader.Stamp> before = null;
        for (int round = 0; round < ROUNDS; round++) {
            List<ShardReader.Stamp> now = router.each(
                    shards,
                    shard -> router.read(shard, source -> source.stamp(table, keys.getOrDefault(shard, List.of()))));
            before = shards.size() == 1 ? now : before;
            if (before != null && areSame(before, now)) {
                List<Long> heights =
                        new ArrayList<>(Collections.nCopies(router.layout().count(), 0L));
                for (int i = 0; i < shards.size(); i++) {
                    heights.set(shards.get(i), before.get(i).height());
                }
                return new Cut(heights);
            }
            before = now;
        }
        return null;
    }

    private static boolean areSame(List<ShardReader.Stamp> one, List<ShardReader.Stamp> other) {
        return IntStream.range(0, one.size())
                .allMatch(i -> one.get(i).whole()
                        && other.get(i).whole()
                        && one.get(i).newest() == other.get(i).newest());
    }

    /**
     * Holds the keys with parts that only read. They may be aborted at any time, so two rounds must still agree. Each
     * part is a transaction of its own that is older than all others: it waits for them, and they give way to it.
     */
    private @Nullable Cut readLocked(TableName table, Map<Integer, List<byte[]>> keys) throws IOException {
        List<Integer> shards = List.copyOf(keys.keySet());
        ShardLayout layout = router.layout();
        String id = coordinator.newId();
        try {
            router.each(shards, shard -> {
                List<Condition> held = keys.getOrDefault(shard, List.of()).stream()
                        .map(key -> anyState(table, key))
                        .toList();
                Operation.Prepare step = new Operation.Prepare(id + "/" + shard, layout.ledger(shard == 0 ? 1 : 0), 0);
                return router.step(shard, each -> each.prepare(new ShardReadWriteSet("", List.of(), held, null), step));
            });
            return readTwice(table, keys);
        } catch (ConflictException expired) {
            return null;
        } finally {
            for (int shard : shards) {
                coordinator.resolveAsync(
                        new Operation.EndPart(id + "/" + shard, Operation.EndPart.ABORTED), List.of(shard));
            }
        }
    }

    private Condition anyState(TableName table, byte[] key) {
        return new Condition.RangeUnchanged(
                table, KeyRange.between(key, Arrays.copyOf(key, key.length + 1)), Long.MAX_VALUE, coordinator.now());
    }

    /**
     * A key of a client's table, or null if it is absent.
     *
     * @param cut null: the newest state
     * @throws IllegalArgumentException if a ledger is shorter than the cut. That holds for all reads at a cut
     */
    public @Nullable LocatedRow find(TableName table, byte[] key, @Nullable Cut cut) throws IOException {
        return router.read(router.layout().shardOf(table, key), source -> source.find(table, key, cut))
                .orElse(null);
    }

    /** The entry of a row, with its value. Not for a row of a listing without values. */
    public Revision revision(TableName table, ShardRow row) throws IOException {
        ShardRow whole = row.leftOut() == 0
                ? row
                : router.read(
                        router.layout().shardOf(table, row.key()),
                        source -> source.fetch(table, row.key(), row.sequence()));
        return whole.revision(table);
    }

    /** The id of the ledger of a key, in hex. */
    String ledgerOf(TableName table, byte[] key) throws IOException {
        ShardLayout layout = router.layout();
        return layout.ledger(layout.shardOf(table, key)).toString();
    }

    ShardReader.Origin origin(TableName table, byte[] key, long sequence) throws IOException {
        return router.read(router.layout().shardOf(table, key), source -> source.origin(sequence));
    }

    long entriesOfShard(TableName table, byte[] key, Cut cut) throws IOException {
        return router.read(router.layout().shardOf(table, key), source -> source.entries(cut));
    }

    ShardReader.History history(ShardReader.HistoryRange span, Cut cut) throws IOException {
        return router.read(router.layout().shardOf(span.table(), span.key()), source -> {
            try {
                return source.revisions(span, cut);
            } catch (NotServedException e) {
                // The member may be of a release that sends all values along.
                return source.history(span, cut);
            }
        });
    }

    byte @Nullable [] keyAt(TableName table, int shard, long sequence) throws IOException {
        return router.read(shard, source -> source.keyAt(table, sequence)).orElse(null);
    }

    /**
     * As {@link #find} at a cut, but hides only what had expired at a time in the past.
     *
     * @param micros in microseconds since the Unix epoch
     */
    @Nullable
    LocatedRow findAsOf(TableName table, byte[] key, Cut cut, long micros) throws IOException {
        LocatedRow present = find(table, key, cut);
        if (present != null) {
            return present;
        }
        ShardScanSpec one =
                new ShardScanSpec(table, KeyRange.between(key, Arrays.copyOf(key, key.length + 1)), false, false, true);
        List<ShardRow> rows = router.read(router.layout().shardOf(table, key), source -> source.list(one, 1, cut))
                .rows();
        return rows.isEmpty() || revision(table, rows.get(0)).expiresAt() <= micros
                ? null
                : new LocatedRow(
                        rows.get(0), origin(table, key, rows.get(0).sequence()).block());
    }

    /**
     * Lists the keys of a client's table.
     *
     * @param expected about how many will be read
     */
    public MergedRows list(ShardScanSpec spec, int expected, Cut cut, IntConsumer memory) throws IOException {
        return new MergedRows(router, spec, expected, cut, memory);
    }

    private List<Integer> shardsOf(@Nullable Cut cut) throws IOException {
        return cut != null && cut.isOfFirstShard() ? List.of(0) : router.all();
    }

    /** The number of entries in all ledgers up to a cut. */
    public long entries(Cut cut) throws IOException {
        return router.each(shardsOf(cut), shard -> router.read(shard, source -> source.entries(cut))).stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /** As {@link Snapshot#search(Query, Runnable)}. The limit of entries to read holds for each shard. */
    public CrossShardSearch.Page search(Query query, Cut cut, Runnable goingOn) throws IOException {
        return CrossShardSearch.run(router, query, cut, null, goingOn);
    }

    /** As {@link #search}, but hides only what had expired at a time in the past. */
    CrossShardSearch.Page searchAsOf(Query query, Cut cut, long micros) throws IOException {
        return CrossShardSearch.run(router, query, cut, micros, () -> {});
    }

    DiffPage diff(@Nullable DatedCut from, DatedCut to, DiffQuery query, Consumer<String> warnings) throws IOException {
        return new CrossShardDiff(router, from, to, warnings).run(query);
    }

    List<ActivityReader.Part> activity(
            Cut from, Cut to, ActivityQuery query, List<Long> remaining, Consumer<String> warnings) throws IOException {
        return router.each(
                router.all(),
                shard -> router.read(
                        shard, source -> activity(source, from, to, query, remaining.get(shard), warnings)));
    }

    static ActivityReader.Part activity(
            ShardReader source, Cut from, Cut to, ActivityQuery query, long remaining, Consumer<String> warnings)
            throws IOException {
        if (query.authors().isEmpty() && query.reference().isEmpty()) {
            return activity(source, from, to, query, remaining);
        }
        try {
            ShardReader.ActivityWithWarnings answer = source.activityWithWarnings(from, to, query, remaining);
            answer.warnings().forEach(warnings);
            return answer.part();
        } catch (NotServedException e) {
            // A member of an older release does not warn, but it can list the entries of several users.
            ActivityQuery several = query.by(JointAuthors.SEVERAL_USERS).withoutValues();
            activity(source, from, to, several, remaining)
                    .page()
                    .rows()
                    .forEach(row -> CrossShardDiff.warnOf(row.change(), query, warnings));
            return activity(source, from, to, query, remaining);
        }
    }

    /** Uses the call that all members know, unless that would lose a filter. */
    static ActivityReader.Part activity(ShardReader source, Cut from, Cut to, ActivityQuery query, long remaining)
            throws IOException {
        ShardReader.BasicActivityQuery basic = ShardReader.BasicActivityQuery.of(query);
        return basic.query().equals(query)
                ? source.activity(from, to, basic, remaining)
                : CrossShardDiff.withNewFilter(() -> source.filteredActivity(from, to, query, remaining));
    }

    /** The time of the newest block of a cut. */
    long time(Cut cut) throws IOException {
        return Collections.max(router.each(router.all(), shard -> router.read(shard, source -> source.time(cut))));
    }

    /** The time of a block of one shard. */
    long time(int shard, long height) throws IOException {
        Cut cut = new Cut(Collections.nCopies(router.layout().count(), height));
        return router.read(shard, source -> source.time(cut));
    }

    /** The breaks of each shard. */
    public BreakList breaks() throws IOException {
        return new BreakList(router.each(router.all(), this::breaksOf));
    }

    /** A member of 0.4.0 knows none. */
    List<Break> breaksOf(int shard) throws IOException {
        return router.read(shard, source -> {
            try {
                return BreaksFile.decode(source.breaks());
            } catch (NotServedException e) {
                if (!ReleasedTexts.saysUnknownCall(e, "Source.breaks")) {
                    throw e; // The next replica is asked.
                }
                return List.<Break>of();
            }
        });
    }

    long now() {
        return coordinator.now();
    }

    /** The cut of a moment. */
    Cut cutOf(ReadPoint at) throws IOException {
        Cut cut = at.cut();
        Long micros = at.micros();
        ReadPoint.Keys keys = at.keys();
        int shards = router.layout().count();
        if (cut == null) {
            return micros != null ? cutAt(micros) : keys == null ? cut() : cutOf(keys.table(), keys.list());
        }
        if (cut.heights().size() != shards) {
            throw new IllegalArgumentException("a cross-shard snapshot (cut) of this cluster has " + shards
                    + " heights, but '" + cut + "' has " + cut.heights().size());
        }
        if (cut.isOfFirstShard() && !at.definitionsOnly()) {
            throw new NotServedException("a shard had no majority when this read began, so it can list only tables and"
                    + " holds. Begin again when 'cluster status' shows a leader for each shard");
        }
        return cut;
    }

    /**
     * The tables of all shards, sorted by name. Shard 0 decides all changes of tables, so its properties count.
     *
     * @param cut null: the newest state
     */
    public List<Table> tables(boolean sizes, @Nullable Cut cut) throws IOException {
        Map<TableName, Table> all = new TreeMap<>();
        for (List<Table> tables :
                router.each(shardsOf(cut), shard -> router.read(shard, source -> source.tables(sizes, cut)))) {
            for (Table table : tables) {
                all.merge(
                        table.info.name(),
                        table,
                        (a, b) -> new Table(
                                a.info,
                                new TableSize(
                                        a.size.entries() + b.size.entries(),
                                        a.size.estimated() || b.size.estimated())));
            }
        }
        return List.copyOf(all.values());
    }

    DueCount countDue(TableName table, Duration period) throws IOException {
        List<DueCount> counts = router.each(
                router.all(), shard -> router.read(shard, source -> source.countDue(table, period.toSeconds())));
        return new DueCount(
                counts.stream().mapToLong(DueCount::values).sum(),
                counts.stream().allMatch(DueCount::complete));
    }
}
