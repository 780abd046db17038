package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.raft.ShardService.Call;
import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.OverTheWire;
import io.blockdb.service.Cut;
import io.blockdb.service.NotServedException;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Three embedded ledgers as the shards of a cluster. The calls between them are the real ones, but they run in the caller's
 * thread, so a test decides their order. Keys are named after their shard: {@code key("1x")} belongs to shard 1.
 */
final class ThreeShards implements AutoCloseable {
    static final TableName TABLE = TableName.of("accounts");
    static final int COUNT = 3;

    static final Options OPTIONS = Options.defaults()
            .withSegmentSize(1 << 20)
            .withMemtableSizeLimit(1 << 20)
            .withDiskReserve(0)
            .withWalSyncIntervalMillis(60_000)
            .withCheckpointIntervalMillis(0)
            .withCheckpointAtClose(false);

    final ShardLayout layout;
    final ShardRouter router = router((call, delivery) -> delivery.call());
    final TwoPhaseCoordinator coordinator = coordinator(router);
    final CrossShardReads reads = new CrossShardReads(router, coordinator);

    /** The shards without a majority, for {@link #member}. */
    final Set<Integer> away = new HashSet<>();

    private final Path root;
    private final Options options;
    private final BlockDb[] ledgers = new BlockDb[COUNT];

    /** Delivers, repeats, holds back or drops a call such as {@code prepare 1}. */
    interface Network {
        Object send(String call, Callable<Object> delivery) throws Exception;
    }

    ThreeShards(Path root) throws IOException {
        this(root, OPTIONS);
    }

    ThreeShards(Path root, Options options) throws IOException {
        this.options = options;
        this.root = root;
        open();
        List<VerifierKey> keys = new ArrayList<>();
        for (BlockDb ledger : ledgers) {
            keys.add(ledger.keys().get(0).key());
        }
        layout = new ShardLayout(3, keys);
        for (BlockDb ledger : ledgers) {
            ledger.shard().declare(layout);
        }
        define(new Operation.CreateTable(TABLE, TablePolicy.VERSIONED, false));
    }

    private void open() throws IOException {
        for (int shard = 0; shard < COUNT; shard++) {
            ledgers[shard] = BlockDb.open(root.resolve("shard" + shard), options);
        }
    }

    /** Forgets all that is only in memory, as a new leader has. */
    void restart() throws IOException {
        close();
        open();
    }

    /** Replaces a ledger by a copy of its blocks, as a member does to which the shard moves. */
    void move(int shard) throws IOException {
        Path target = root.resolve("moved" + shard);
        try (BlockDb old = ledgers[shard];
                BlockDb copy = BlockDb.openMember(target, options);
                LedgerCursor blocks = old.engine().blocksFrom(0)) {
            for (LedgerBlock block; (block = blocks.next()) != null; ) {
                copy.engine().appendVerified(block);
                copy.engine().publish(block.position());
            }
        }
        ledgers[shard] = BlockDb.open(target, options);
    }

    /** Copies all ledgers. */
    void backUp() throws IOException {
        close();
        for (int shard = 0; shard < COUNT; shard++) {
            Path copy = root.resolve("backup" + shard);
            if (Files.exists(copy)) {
                Directories.delete(copy);
            }
            Directories.copy(root.resolve("shard" + shard), copy);
        }
        open();
    }

    /** Takes a ledger back to the last backup. */
    void restore(int shard) throws IOException {
        Path directory = root.resolve("shard" + shard);
        ledgers[shard].close();
        Directories.delete(directory);
        Directories.copy(root.resolve("backup" + shard), directory);
        ledgers[shard] = BlockDb.open(directory, options);
    }

    /** What a member knows that has just started. */
    DefinitionAgreement member() {
        return member((call, delivery) -> delivery.call());
    }

    DefinitionAgreement member(Network network) {
        ShardRouter own = router((call, delivery) -> {
            if (away.stream().anyMatch(shard -> call.endsWith(" " + shard))) {
                throw new NotServedException("no majority for " + call);
            }
            return network.send(call, delivery);
        });
        TwoPhaseCoordinator commits = coordinator(own);
        return new DefinitionAgreement(
                COUNT,
                new SchemaChanges(own, commits, new CrossShardReads(own, commits)),
                () -> ledgers[0],
                shard -> !away.contains(shard));
    }

    BlockDb ledger(int shard) {
        return ledgers[shard];
    }

    LocalParticipant shard(int shard) {
        return new LocalParticipant(shard, ledgers[shard], () -> CompletableFuture.completedFuture(null), router);
    }

    static TwoPhaseCoordinator coordinator(ShardRouter router) {
        return new TwoPhaseCoordinator(router, "test", OPTIONS.environment().clock()::micros);
    }

    TwoPhaseCoordinator over(Network network) {
        return coordinator(router(network));
    }

    /** Refuses shared calls, as a member of 0.3.0 does. So each step is a call of its own. */
    ShardRouter router(Network network) {
        return router(
                (call, delivery) -> {
                    if (call.startsWith("steps")) {
                        throw new NotServedException("the member does not serve " + call);
                    }
                    return network.send(call, delivery);
                },
                Runnable::run);
    }

    ShardRouter router(Network network, Executor workers) {
        return new ShardRouter() {
            @Override
            public ShardLayout layout() {
                return layout;
            }

            @Override
            public <R> R step(int shard, Call<Participant, R> call) throws IOException {
                return call.on(behind(network, Participant.class, shard, () -> shard(shard)));
            }

            @Override
            public CompletableFuture<Void> admit(int shard, long bytes) throws IOException {
                return ledgers[shard].shard().admit(bytes);
            }

            @Override
            public List<CompletableFuture<StepReply>> proposeSteps(int shard, List<ShardReadWriteSet> steps)
                    throws IOException {
                return step(shard, participant -> participant.submitAll(steps)).stream()
                        .map(CompletableFuture::completedFuture)
                        .toList();
            }

            @Override
            public Commit write(int shard, ShardReadWriteSet readWriteSet) throws IOException {
                return step(shard, participant -> participant.write(readWriteSet));
            }

            @Override
            public <R> R read(int shard, Call<ShardReader, R> call) throws IOException {
                return call.on(behind(network, ShardReader.class, shard, () -> new LocalShardReader(shard(shard))));
            }

            @Override
            public Executor workers() {
                return workers;
            }
        };
    }

    private static <T> T behind(Network network, Class<T> type, int shard, Supplier<T> target) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> network.send(
                        Calls.wireName(method) + " " + shard,
                        () -> OverTheWire.call(target.get(), method, arguments))));
    }

    /** A network that loses all calls from the first one with a name on, as if the caller had died. */
    static Network deadFrom(String first) {
        AtomicBoolean dead = new AtomicBoolean();
        return (call, delivery) -> {
            if (dead.get() || call.startsWith(first)) {
                dead.set(true);
                throw new OutcomeUnknownException("no answer", null);
            }
            return delivery.call();
        };
    }

    // ---- Data

    byte[] key(String name) {
        return key(TABLE, name);
    }

    byte[] key(TableName table, String name) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> (name + "#" + i).getBytes(UTF_8))
                .filter(key -> layout.shardOf(table, key) == name.charAt(0) - '0')
                .findFirst()
                .orElseThrow();
    }

    /** A batch that puts one value into some keys. */
    WriteBatch batch(TableName table, String value, String... names) {
        WriteBatch batch = new WriteBatch();
        for (String name : names) {
            batch.put(table, key(table, name), value.getBytes(UTF_8));
        }
        return batch;
    }

    PartitionedBatch puts(String value, String... names) {
        return PartitionedBatch.of(layout, batch(TABLE, value, names));
    }

    ShardCommit write(WriteBatch batch) throws IOException {
        return coordinator.write(PartitionedBatch.of(layout, batch));
    }

    Commit define(Operation... operations) throws IOException {
        return new SchemaChanges(router, coordinator, reads).change(List.of(operations), "");
    }

    ShardTransaction begin(String id) throws IOException {
        return new ShardTransaction(
                router,
                coordinator,
                member(),
                table -> ledgers[0].shard().table(table).policy(),
                id,
                "",
                false);
    }

    /** Leaves a transaction with all parts open and no decision. */
    void prepare(String id, long age, PartitionedBatch partitioned) {
        assertThrows(
                OutcomeUnknownException.class, () -> over(deadFrom("decide")).commit(id, age, partitioned));
    }

    /** Leaves a transaction committed, with all parts open. */
    ShardCommit decide(String id, PartitionedBatch partitioned) throws IOException {
        return over(deadFrom("end")).commit(id, 1, partitioned);
    }

    /** What the ledgers themselves hold, with {@code -} for an absent key. */
    String stored(String... names) throws IOException {
        StringJoiner values = new StringJoiner(" ");
        for (String name : names) {
            byte[] value = ledgers[name.charAt(0) - '0'].get(TABLE, key(name));
            values.add(value == null ? "-" : new String(value, UTF_8));
        }
        return values.toString();
    }

    /** What a client reads at a cut, or without one. */
    String read(Cut cut, String... names) throws IOException {
        StringJoiner values = new StringJoiner(" ");
        for (String name : names) {
            CrossShardReads.LocatedRow found = reads.find(TABLE, key(name), cut);
            values.add(found == null ? "-" : new String(found.row().value(), UTF_8));
        }
        return values.toString();
    }

    List<OpenPart> openParts() throws IOException {
        List<OpenPart> open = new ArrayList<>();
        for (BlockDb ledger : ledgers) {
            open.addAll(ledger.shard().open(ledger.snapshot()));
        }
        return open;
    }

    long entries() {
        return Arrays.stream(ledgers)
                .mapToLong(ledger -> ledger.snapshot().sequence())
                .sum();
    }

    /** Lets enough time pass for all open parts to be recovered. */
    void recover() throws IOException {
        InDoubtResolver resolver = new InDoubtResolver(coordinator::now);
        List<LocalParticipant> all =
                IntStream.range(0, COUNT).mapToObj(this::shard).toList();
        resolver.check(all, 0);
        resolver.check(all, TimeUnit.MINUTES.toNanos(1));
        assertEquals(List.of(), openParts());
    }

    void verify() throws IOException {
        for (BlockDb ledger : ledgers) {
            assertEquals(List.of(), ledger.verify((done, total, blocks) -> {}).failures());
        }
    }

    @Override
    public void close() throws IOException {
        for (BlockDb ledger : ledgers) {
            ledger.close();
        }
    }
}
