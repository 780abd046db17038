package io.blockdb.shards;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.DueCount;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.format.Break;
import io.blockdb.db.results.TableCreation;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.BlockRef;
import io.blockdb.service.BreakReader;
import io.blockdb.service.Consistency;
import io.blockdb.service.Cut;
import io.blockdb.service.HostedStore;
import io.blockdb.service.LocalStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.service.Replica;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Presents all shards as one {@link Store} on a member. It routes requests, merges results, and uses two-phase commit
 * for writes to several shards. It offers no reads of system tables, because each ledger has its own.
 *
 * <p>Threading: thread-safe.
 */
public final class ShardedStore implements HostedStore {
    private final Task<Shards> shards;
    private final IntFunction<Replica> replicas;

    /**
     * Creates a store that looks up the shards and replicas on each call.
     *
     * @param shards supplies the shards, and throws while this member is not serving
     * @param replicas returns this member's replica of a shard. Using it fails while the member does not hold that
     *     shard
     */
    public ShardedStore(Task<Shards> shards, IntFunction<Replica> replicas) {
        this.shards = shards;
        this.replicas = replicas;
    }

    /**
     * Returns this member's replica of shard 0, which every member holds. It stores the table definitions and the
     * principals.
     */
    private Replica first() {
        return replicas.apply(0);
    }

    @Override
    public CompletableFuture<WriteResult> write(WriteBatch batch, Executor callbackExecutor) {
        return Task.start(() -> {
            first().checkRoom();
            Shards all = shards.run();
            ShardLayout layout = all.layout();
            return all.write(batch, callbackExecutor).thenApply(committed -> committed.in(layout));
        });
    }

    @Override
    public CompletableFuture<StoreSnapshot> read(ReadPoint at) {
        return Task.start(() -> {
            Shards all = shards.run();
            ReadPoint.Keys keys = at.keys();
            Cut cut = at.cut();
            if (keys != null
                    && keys.list().size() == 1
                    && at.micros() == null
                    && (cut == null || cut.heights().size() == 1)) {
                int shard = shardOf(keys.table(), keys.list().get(0));
                if (isHere(shard)) {
                    return readHere(all, shard, keys, at);
                }
            }
            if (at.definitionsOnly() && at.isPresent()) {
                return all.start(() -> new CrossShardSnapshot(
                        all.reads(),
                        first(),
                        all.cutForDefinitions(),
                        at,
                        all.reads().now()));
            }
            return all.start(() -> CrossShardSnapshot.of(all.reads(), first(), at));
        });
    }

    /** Returns whether this member serves a shard from a local replica. */
    public boolean isHere(int shard) throws IOException {
        return shard == 0 || shards.run().replicas().serving(shard) != null;
    }

    /** Opens a snapshot for reading a single key from the local replica, without blocking a thread. */
    private CompletableFuture<StoreSnapshot> readHere(Shards all, int shard, ReadPoint.Keys key, ReadPoint at)
            throws IOException {
        Replica replica = replicas.apply(shard);
        CompletableFuture<?> current = replica.awaitCurrent(at.consistency(), at.maxLagMillis());
        if (at.consistency() != Consistency.EVENTUAL) {
            current = current.thenCompose(now -> Task.start(
                    () -> all.awaitWritten(shard, key.table(), key.list().get(0))));
        }
        return current.thenCompose(now -> Task.now(() -> new LocalStore(replica).moment(at)));
    }

    @Override
    public CompletableFuture<Tx> begin(Tx.Options options) {
        return Task.start(() -> {
            Shards all = shards.run();
            return first().awaitCurrent(options.consistency(), 0)
                    .thenCompose(current -> all.<Tx>start(() -> new ShardedTx(all, first(), options)));
        });
    }

    @Override
    public long expiryAfter(Duration lifetime) throws IOException {
        return first().database().expiryAfter(lifetime);
    }

    @Override
    public TableCreation createTable(List<Operation> definitions, String author) throws IOException {
        first().checkRoom();
        Shards all = shards.run();
        // Catch up with shard 0. It commits every schema change, so it includes changes that other shards have only
        // prepared.
        Task.await(first().awaitCurrent(Consistency.LINEARIZABLE, 0));
        return first().database().shard().createTable(definitions, planned -> {
            try {
                return all.define(planned, author);
            } catch (RefusedException e) {
                Task.await(first().awaitCurrent(Consistency.LINEARIZABLE, 0));
                throw e;
            }
        });
    }

    @Override
    public Commit define(List<Operation> definitions, String author) throws IOException {
        if (definitions.get(0) instanceof Operation.CreateTable) {
            return createTable(definitions, author).commit();
        }
        if (!(definitions.get(0) instanceof Operation.DeleteIndex)) {
            first().checkRoom();
        }
        return shards.run().define(first().database().shard().needed(definitions), author);
    }

    @Override
    public List<String> ledgers() throws IOException {
        return shards.run().layout().ledgers().stream().map(LedgerId::toString).toList();
    }

    @Override
    public int shardOf(TableName table, byte[] key) throws IOException {
        return shards.run().layout().shardOf(table, key);
    }

    @Override
    public boolean waitsForMembers() {
        return true;
    }

    @Override
    public TableInfo table(TableName name) throws IOException {
        return first().database().shard().table(name);
    }

    @Override
    public boolean isProved(TableName name) throws IOException {
        return first().database().provedTables().isProved(name);
    }

    @Override
    public RetentionRule retention(TableName name) throws IOException {
        return first().database().retention().rule(name);
    }

    @Override
    public String rule(TableName name) throws IOException {
        return first().database().shard().rule(name);
    }

    @Override
    public boolean hasUniqueIndex(TableName table) {
        return false;
    }

    @Override
    public boolean knowsRequest(WriteBatch batch) throws IOException {
        Shards all = shards.run();
        byte[] id = batch.requestId();
        return id != null
                && all.knowsRequest(PartitionedBatch.of(all.layout(), batch).home(), batch.author(), id);
    }

    @Override
    public byte @Nullable [] keyAt(TableName table, int shard, long sequence) throws IOException {
        Shards all = shards.run();
        return shard < 0 || shard >= all.layout().count() ? null : all.reads().keyAt(table, shard, sequence);
    }

    @Override
    public @Nullable EndedTransaction outcome(String transaction) throws IOException {
        OutcomeEntry commit = shards.run().commitOf(transaction);
        return commit == null ? null : ended(commit);
    }

    @Override
    public EndedTransaction abort(String transaction, String reason) throws IOException {
        return ended(shards.run().settle(transaction, reason));
    }

    private EndedTransaction ended(OutcomeEntry outcomeEntry) throws IOException {
        return new EndedTransaction(
                outcomeEntry.outcome(), ledgers().get(outcomeEntry.shard()), BlockRef.of(outcomeEntry.block()));
    }

    @Override
    public DueCount countDue(TableName table, Duration period) throws IOException {
        return shards.run().reads().countDue(table, period);
    }

    @Override
    public Recording recording(TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException {
        return breakReader(from, to).recording(table);
    }

    @Override
    public List<String> breakWarnings(
            @Nullable TableName table, @Nullable ReadPoint from, ReadPoint to, Predicate<TableName> shown)
            throws IOException {
        return breakReader(from, to).warnings(table, shown);
    }

    private BreakReader breakReader(@Nullable ReadPoint from, ReadPoint to) throws IOException {
        CrossShardReads reads = shards.run().reads();
        ReadPoint.Keys keys = to.keys();
        Integer ofKey = keys != null && keys.list().size() == 1
                ? shardOf(keys.table(), keys.list().get(0))
                : null;
        BreakReader.Ledgers ledgerReader = new BreakReader.Ledgers() {
            @Override
            public List<List<Break>> breaks() throws IOException {
                if (ofKey == null) {
                    return reads.breaks().shards();
                }
                // A single key's history must not need a quorum of unrelated shards. Shard 0 is still read, because a
                // choice between forked histories is recorded there for all shards.
                return List.of(breaksOf(0, to), breaksOf(ofKey, to));
            }

            @Override
            public long timeOf(Cut cut) throws IOException {
                return CrossShardSnapshot.existing(() -> ofKey != null && !cut.hasShards()
                        ? reads.time(ofKey, cut.height(0))
                        : reads.time(reads.cutOf(ReadPoint.NOW.cut(cut))));
            }

            @Override
            public List<StoreSnapshot> read(ReadPoint at) throws IOException {
                return List.of(CrossShardSnapshot.of(reads, first(), at));
            }

            @Override
            public List<StoreSnapshot> readWritten(TableName table, ReadPoint at) throws IOException {
                StoreSnapshot end = CrossShardSnapshot.of(reads, first(), at);
                Cut earlier = CrossShardSnapshot.existing(() -> reads.beforeLate(table, end.cut()));
                return earlier.equals(end.cut()) ? List.of(end) : read(ReadPoint.NOW.cut(earlier));
            }
        };
        Task.await(first().awaitCurrent(to.consistency(), to.maxLagMillis()));
        return new BreakReader(first().database(), ledgerReader, from, to);
    }

    private List<Break> breaksOf(int shard, ReadPoint at) throws IOException {
        if (!isHere(shard)) {
            return shards.run().reads().breaksOf(shard);
        }
        Replica replica = replicas.apply(shard);
        Task.await(replica.awaitCurrent(at.consistency(), at.maxLagMillis()));
        return replica.database().shard().breaks().all();
    }
}
