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
 * Reads from several shards such that no read sees only some of a transaction's writes.
 *
 * <p>The shards have independent Raft logs and no common clock. A cross-shard snapshot ({@link Cut}) is therefore a
 * vector with one block height for each shard. Two-phase commit creates dependencies between the ledgers
 * ({@link ShardLedger#dependencies}): a commit record depends on the prepared parts in the participants, and a
 * participant's applied writes depend on the commit record. A snapshot is a <i>consistent cut</i>, called <i>closed</i>
 * in the code, if it contains every entry that its blocks depend on.
 *
 * <h2>Taking a snapshot</h2>
 *
 * <ol>
 *   <li>{@link #cut} reads each shard's height, linearizably.
 *   <li>It reads the heights again, with the dependencies of the blocks that were added since the first round.
 *   <li>{@link #largestClosedCut} drops each block with a missing dependency, and the later blocks of its shard, until
 *       there is none. The actual state between the two rounds was consistent, so dropping never goes below it.
 * </ol>
 *
 * <p>This takes no locks and needs no retries. For a past time, {@link #cutAt} runs the first round at block timestamps
 * 2 seconds before that time, and the second at the time itself. Its result is guaranteed to be consistent only if the
 * leaders' clocks differed by less than 2 seconds. For a few keys, {@link #cutOf(TableName, List)} instead reads their
 * shards until two rounds agree (a double collect), and locks the keys if they keep changing. Its result is valid only
 * for those keys.
 *
 * <h2>Transactions that are resolved after the snapshot</h2>
 *
 * <p>A participant applies its writes after the commit. A consistent cut can thus contain a commit record while a part
 * of that transaction is still only prepared. The code calls such a transaction, and the keys of that part,
 * <i>late</i>. For each prepared part that writes a requested key, {@code LocalShardReader} looks up the outcome at the
 * transaction's home shard, and resolves the part if there is one. If the commit record lies within the snapshot, it
 * reads the part's keys from the state just after the part's writes, and all other keys from the snapshot's own height.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A snapshot contains each transaction completely or not at all ({@link #largestClosedCut},
 *       {@code LocalShardReader#lateParts}; tested by {@code MistakesTest}).
 *   <li>The result of {@link #cut} contains every write that was acknowledged before the call, because each round first
 *       catches up with the shard's leader ({@code LocalShardReader#head}).
 *   <li>Reading a late key from a later state exposes no other write, because the part kept the key locked until then
 *       ({@code PartRules#checkUnlocked}).
 *   <li>The set of transactions in a snapshot never changes. The lookup at the home is linearizable
 *       ({@code LocalParticipant#outcome}), so a transaction without an outcome can commit only above the snapshot.
 *       {@code ProtocolTest} and {@code ListingsTest} check this.
 * </ul>
 *
 * <p>Of two independent writes during the two rounds, a snapshot may contain only the later. Read-only transactions are
 * therefore serializable, but not strictly serializable. See docs/internals/decisions/cluster.md for the rejected
 * alternatives.
 *
 * <h2>Crashes</h2>
 *
 * <p>A snapshot is only a list of heights, and pins nothing. A crash while taking or reading one leaves nothing to
 * clean up, and any member can read the same snapshot later. If a queried replica fails, {@link ShardRouter#read}
 * retries on another. The read fails if a shard that it needs stays unavailable, which includes the home of a prepared
 * part. Resolving a part is idempotent, so an interrupted resolution is simply repeated. Only {@link #readLocked} takes
 * locks. If its member crashes, {@code InDoubtResolver} releases them.
 *
 * <p>Threading: thread-safe. Calls block, and query the shards in parallel on the router's worker threads.
 */
public final class CrossShardReads {
    /**
     * The assumed bound on clock skew between the shards' leaders. A snapshot at a past time is guaranteed to be
     * consistent only if their clocks differed by less.
     */
    private static final long SKEW_MICROS = MomentProof.SLACK_MICROS;

    /**
     * How far {@link #beforeLate} first steps back in time. An idle participant applies a transaction's writes about
     * this long after the commit.
     */
    private static final long STEP_BACK_MICROS = 50_000;

    /** The number of rounds without agreement after which a multi-key read falls back to locking the keys. */
    private static final int ROUNDS = 4;

    private static final int LOCKED_ATTEMPTS = 3;

    private final ShardRouter router;
    private final TwoPhaseCoordinator coordinator;

    /**
     * The entry of a key that exists, with the block that contains the entry.
     *
     * @param row the key's newest entry
     * @param block the block of that entry
     */
    public record LocatedRow(ShardRow row, BlockInfo block) {}

    /**
     * A table's properties and size.
     *
     * @param info the table's properties
     * @param size the table's current size, or 0 if sizes were not requested
     */
    public record Table(TableInfo info, TableSize size) {}

    CrossShardReads(ShardRouter router, TwoPhaseCoordinator coordinator) {
        this.router = router;
        this.coordinator = coordinator;
    }

    /**
     * Takes a consistent cross-shard snapshot. It contains each transaction completely or not at all, and every write
     * that was acknowledged before this call. The class comment describes the two rounds.
     */
    public Cut cut() throws IOException {
        return closed(ShardReader.NOW, ShardReader.NOW);
    }

    /**
     * Returns the largest consistent cross-shard snapshot whose blocks have timestamps up to and including a given
     * time.
     *
     * @param micros the time, in microseconds since the Unix epoch
     * @throws IllegalArgumentException if the time is in the future
     */
    public Cut cutAt(long micros) throws IOException {
        if (micros > coordinator.now()) {
            throw new IllegalArgumentException(TimeText.of(micros) + " has not come yet");
        }
        return closed(Math.max(0, micros - SKEW_MICROS), Math.max(0, micros));
    }

    /**
     * Runs the two rounds of taking a snapshot. Each argument is the time at which a round reads the shards' heights,
     * in microseconds since the Unix epoch, or {@link ShardReader#NOW}.
     */
    private Cut closed(long earlier, long later) throws IOException {
        List<ShardReader.Head> first =
                router.each(router.all(), shard -> router.read(shard, reader -> reader.head(earlier, Long.MAX_VALUE)));
        List<ShardReader.Head> heads = router.each(
                router.all(),
                shard -> router.read(
                        shard, reader -> reader.head(later, first.get(shard).entries())));
        return largestClosedCut(heads, router.layout());
    }

    /**
     * Returns the largest consistent snapshot within the given heads. It drops blocks from the ends of the shards until
     * no remaining block depends on an entry outside the snapshot.
     */
    static Cut largestClosedCut(List<ShardReader.Head> ends, ShardLayout layout) {
        assert ends.size() == layout.count() : "a dependency can be on any shard, so each needs a head";
        List<ShardReader.Head> heads = new ArrayList<>(ends);
        for (boolean dropped = true; dropped; ) {
            dropped = false;
            for (int shard = 0; shard < heads.size(); shard++) {
                for (ShardLedger.Dependency dependency : heads.get(shard).needs()) {
                    if (dependency.height() <= heads.get(shard).height()
                            && dependency.sequence()
                                    >= heads.get(layout.shardOf(dependency.ledger()))
                                            .entries()) {
                        heads.set(
                                shard,
                                new ShardReader.Head(
                                        dependency.height() - 1,
                                        dependency.firstSequence(),
                                        heads.get(shard).needs()));
                        dropped = true;
                    }
                }
            }
        }
        return new Cut(heads.stream().map(ShardReader.Head::height).toList());
    }

    /**
     * Returns the ids of a snapshot's late transactions. Such a transaction's commit record is in the snapshot, but
     * some of its writes to the table were applied only after the snapshot.
     */
    public List<String> late(TableName table, Cut cut) throws IOException {
        return router.each(router.all(), shard -> router.read(shard, reader -> reader.late(table, cut))).stream()
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /**
     * Returns a snapshot that precedes the commits of all {@linkplain #late late transactions} of {@code cut}. The
     * result is no later than {@code cut} in any shard, and is {@code cut} itself if there are no such transactions.
     */
    Cut beforeLate(TableName table, Cut cut) throws IOException {
        Set<String> late = Set.copyOf(late(table, cut));
        if (late.isEmpty()) {
            return cut;
        }
        long time = Math.min(time(cut), coordinator.now());
        // Step back exponentially. The loop ends, at the latest, on reaching the shards' first blocks.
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
     * Returns a snapshot that shows the given keys as they all were at one instant during this call. The snapshot is
     * not valid for other keys.
     *
     * @throws LockedException if the keys keep changing, even after falling back to locks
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

    /**
     * Reads the keys' newest sequence numbers until two consecutive rounds agree (a double collect), and returns the
     * heights of the earlier round. One round suffices for a single shard. Returns null if no two of {@link #ROUNDS}
     * rounds agree.
     */
    private @Nullable Cut readTwice(TableName table, Map<Integer, List<byte[]>> keys) throws IOException {
        List<Integer> shards = List.copyOf(keys.keySet());
        List<ShardReader.Stamp> before = null;
        for (int round = 0; round < ROUNDS; round++) {
            List<ShardReader.Stamp> now = router.each(
                    shards,
                    shard -> router.read(shard, reader -> reader.stamp(table, keys.getOrDefault(shard, List.of()))));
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
     * Locks the keys by preparing a read-only transaction in each of their shards, and then calls {@link #readTwice}.
     * Reading twice is still necessary, because a timeout can release the locks at any time. Returns null if this
     * attempt fails.
     *
     * <p>Each of these transactions has start time 0, and so is the oldest. Under wait-die it waits for ordinary
     * cross-shard transactions, whereas they abort if it holds a lock that they need. Single-shard writes wait for it.
     */
    private @Nullable Cut readLocked(TableName table, Map<Integer, List<byte[]>> keys) throws IOException {
        List<Integer> shards = List.copyOf(keys.keySet());
        ShardLayout layout = router.layout();
        String id = coordinator.newId();
        try {
            router.each(shards, shard -> {
                List<Condition> readLocks = keys.getOrDefault(shard, List.of()).stream()
                        .map(key -> anyState(table, key))
                        .toList();
                Operation.Prepare step = new Operation.Prepare(id + "/" + shard, layout.ledger(shard == 0 ? 1 : 0), 0);
                return router.step(
                        shard, each -> each.prepare(new ShardReadWriteSet("", List.of(), readLocks, null), step));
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

    /**
     * Returns a condition that accepts any version of a key. Its only purpose is to make a prepared transaction lock
     * the key.
     */
    private Condition anyState(TableName table, byte[] key) {
        return new Condition.RangeUnchanged(
                table, KeyRange.between(key, Arrays.copyOf(key, key.length + 1)), Long.MAX_VALUE, coordinator.now());
    }

    /**
     * Looks up a key of a user table, and returns null if the key is absent.
     *
     * @param cut the snapshot to read, or null for the latest state
     * @throws IllegalArgumentException if a height of the snapshot is beyond the end of its ledger. This applies to all
     *     reads at a snapshot
     */
    public @Nullable LocatedRow find(TableName table, byte[] key, @Nullable Cut cut) throws IOException {
        return router.read(router.layout().shardOf(table, key), reader -> reader.find(table, key, cut))
                .orElse(null);
    }

    /**
     * Converts a row to a revision, fetching the value from its shard if it was too large to be sent with the row. The
     * row must not come from a keys-only scan.
     */
    public Revision revision(TableName table, ShardRow row) throws IOException {
        ShardRow whole = row.leftOut() == 0
                ? row
                : router.read(
                        router.layout().shardOf(table, row.key()),
                        reader -> reader.fetch(table, row.key(), row.sequence()));
        return whole.revision(table);
    }

    /** Returns the id of the ledger that stores a key, in hex. */
    String ledgerOf(TableName table, byte[] key) throws IOException {
        ShardLayout layout = router.layout();
        return layout.ledger(layout.shardOf(table, key)).toString();
    }

    ShardReader.Origin origin(TableName table, byte[] key, long sequence) throws IOException {
        return router.read(router.layout().shardOf(table, key), reader -> reader.origin(sequence));
    }

    long entriesOfShard(TableName table, byte[] key, Cut cut) throws IOException {
        return router.read(router.layout().shardOf(table, key), reader -> reader.entries(cut));
    }

    ShardReader.History history(ShardReader.HistoryRange span, Cut cut) throws IOException {
        return router.read(router.layout().shardOf(span.table(), span.key()), reader -> {
            try {
                return reader.revisions(span, cut);
            } catch (NotServedException e) {
                // Fall back to the call of older releases, which includes even large values in the response.
                return reader.history(span, cut);
            }
        });
    }

    byte @Nullable [] keyAt(TableName table, int shard, long sequence) throws IOException {
        return router.read(shard, reader -> reader.keyAt(table, sequence)).orElse(null);
    }

    /**
     * Looks up a key in a snapshot, evaluating expiry at a past time instead of now. Returns null if the key is absent
     * or had expired by then.
     *
     * @param micros that time, in microseconds since the Unix epoch
     */
    @Nullable
    LocatedRow findAsOf(TableName table, byte[] key, Cut cut, long micros) throws IOException {
        LocatedRow present = find(table, key, cut);
        if (present != null) {
            return present;
        }
        ShardScanSpec one =
                new ShardScanSpec(table, KeyRange.between(key, Arrays.copyOf(key, key.length + 1)), false, false, true);
        List<ShardRow> rows = router.read(router.layout().shardOf(table, key), reader -> reader.list(one, 1, cut))
                .rows();
        return rows.isEmpty() || revision(table, rows.get(0)).expiresAt() <= micros
                ? null
                : new LocatedRow(
                        rows.get(0), origin(table, key, rows.get(0).sequence()).block());
    }

    /**
     * Scans a user table in a snapshot, merging the rows of all shards.
     *
     * @param expected an estimate of how many rows the caller will read
     * @param memory is called with the additional bytes that buffered pages need, and may throw to end the scan
     */
    public MergedRows list(ShardScanSpec spec, int expected, Cut cut, IntConsumer memory) throws IOException {
        return new MergedRows(router, spec, expected, cut, memory);
    }

    private List<Integer> shardsOf(@Nullable Cut cut) throws IOException {
        return cut != null && cut.isOfFirstShard() ? List.of(0) : router.all();
    }

    /** Returns the total number of entries that all ledgers have in a snapshot. */
    public long entries(Cut cut) throws IOException {
        return router.each(shardsOf(cut), shard -> router.read(shard, reader -> reader.entries(cut))).stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /**
     * Runs a query on all shards in a snapshot, and merges the results. The query's limit on examined entries applies
     * to each shard separately.
     *
     * @param checkCancelled called regularly while a local replica is searched; an exception from it ends the search
     */
    public CrossShardSearch.Page search(Query query, Cut cut, Runnable checkCancelled) throws IOException {
        return CrossShardSearch.run(router, query, cut, null, checkCancelled);
    }

    /**
     * Runs a query on all shards in a snapshot, evaluating expiry at a past time, in microseconds since the Unix epoch.
     */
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
                        shard, reader -> activity(reader, from, to, query, remaining.get(shard), warnings)));
    }

    static ActivityReader.Part activity(
            ShardReader reader, Cut from, Cut to, ActivityQuery query, long remaining, Consumer<String> warnings)
            throws IOException {
        if (query.authors().isEmpty()
                && query.reference().isEmpty()
                && query.changedField().isEmpty()) {
            return activity(reader, from, to, query, remaining);
        }
        try {
            ShardReader.ActivityWithWarnings response = reader.activityWithWarnings(from, to, query, remaining);
            response.warnings().forEach(warnings);
            return response.part();
        } catch (NotServedException e) {
            // Older releases produce no warnings. Derive them here from the entries attributed to several users.
            ActivityQuery several = query.by(JointAuthors.SEVERAL_USERS).withoutValues();
            activity(reader, from, to, several, remaining)
                    .page()
                    .rows()
                    .forEach(row -> CrossShardDiff.warnOf(row.change(), query, warnings));
            return activity(reader, from, to, query, remaining);
        }
    }

    /**
     * Reads one shard's page of the audit trail. Uses the call that all releases support, unless that call would drop
     * one of the query's filters.
     */
    static ActivityReader.Part activity(ShardReader reader, Cut from, Cut to, ActivityQuery query, long remaining)
            throws IOException {
        ShardReader.BasicActivityQuery basic = ShardReader.BasicActivityQuery.of(query);
        return basic.query().equals(query)
                ? reader.activity(from, to, basic, remaining)
                : CrossShardDiff.withNewFilter(() -> reader.filteredActivity(from, to, query, remaining));
    }

    /** Returns the latest block timestamp in a snapshot, in microseconds since the Unix epoch. */
    long time(Cut cut) throws IOException {
        return Collections.max(router.each(router.all(), shard -> router.read(shard, reader -> reader.time(cut))));
    }

    /** Returns the timestamp of a shard's block, in microseconds since the Unix epoch. */
    long time(int shard, long height) throws IOException {
        Cut cut = new Cut(Collections.nCopies(router.layout().count(), height));
        return router.read(shard, reader -> reader.time(cut));
    }

    /** Returns the recording gaps (breaks) of every shard. */
    public BreakList breaks() throws IOException {
        return new BreakList(router.each(router.all(), this::breaksOf));
    }

    /**
     * Returns the recording gaps of one shard. The list is empty if the responding member runs release 0.4.0, which
     * records none.
     */
    List<Break> breaksOf(int shard) throws IOException {
        return router.read(shard, reader -> {
            try {
                return BreaksFile.decode(reader.breaks());
            } catch (NotServedException e) {
                if (!ReleasedTexts.saysUnknownCall(e, "Source.breaks")) {
                    throw e; // The router then tries another replica.
                }
                return List.<Break>of();
            }
        });
    }

    long now() {
        return coordinator.now();
    }

    /**
     * Returns the cross-shard snapshot that a read point names. Takes a new snapshot if the read point names a time or
     * the present instead.
     */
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
     * Lists the tables of all shards, sorted by name, with their sizes summed. Where shards disagree on a table's
     * properties, shard 0's are used, because it commits all schema changes.
     *
     * @param cut the snapshot to read, or null for the latest state
     */
    public List<Table> tables(boolean sizes, @Nullable Cut cut) throws IOException {
        Map<TableName, Table> all = new TreeMap<>();
        for (List<Table> tables :
                router.each(shardsOf(cut), shard -> router.read(shard, reader -> reader.tables(sizes, cut)))) {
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
                router.all(), shard -> router.read(shard, reader -> reader.countDue(table, period.toSeconds())));
        return new DueCount(
                counts.stream().mapToLong(DueCount::values).sum(),
                counts.stream().allMatch(DueCount::complete));
    }
}
