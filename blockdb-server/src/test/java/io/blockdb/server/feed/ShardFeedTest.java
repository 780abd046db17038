package io.blockdb.server.feed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerFeed;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.raft.ShardService;
import io.blockdb.raft.calls.Calls;
import io.blockdb.server.feed.WatchRefusedException.Reason;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The feed over three databases that stand for shards. */
@Timeout(120)
@Tag("gate")
class ShardFeedTest {
    private static final int SHARDS = 3;
    private static final Pattern KEY = Pattern.compile("\"key\":\"([^\"]*)\"");
    private static final Pattern TIME = Pattern.compile("\"timestamp\":(\\d+)");
    private static final Pattern LEDGER = Pattern.compile("\"ledger_id\":\"(\\w+)\"");
    private static final TableName VERSIONS = TableName.of("versions");

    private final List<BlockDb> databases = new ArrayList<>();
    private final Set<Integer> down = ConcurrentHashMap.newKeySet();
    private final AtomicInteger reads = new AtomicInteger();
    private final AtomicInteger refusals = new AtomicInteger();
    private final Sources sources = new Sources();
    private Feed feed;
    private volatile boolean older;

    private final class Sources implements ShardSources {
        @Override
        public int count() {
            return SHARDS;
        }

        @Override
        public LedgerId ledger(int shard) {
            return Objects.requireNonNull(databases.get(shard).engine().ledgerId());
        }

        @Override
        public <R> R call(int shard, ShardService.Call<ShardSource, R> call) throws IOException {
            if (down.contains(shard)) {
                refusals.incrementAndGet();
                throw new NotServedException("shard " + shard + " is down");
            }
            ShardSource pages =
                    new FeedPageReader(new LedgerFeed(databases.get(shard).engine()));
            R result = call.on(
                    !older
                            ? pages
                            : Calls.proxy(ShardSource.class, (proxy, method, arguments) -> {
                                if (method.getName().equals("readBatches")) {
                                    throw new NotServedException("no such method");
                                }
                                return method.invoke(pages, arguments);
                            }));
            reads.addAndGet(result instanceof ShardSource.BatchPage ? 1 : 0);
            return result;
        }
    }

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        for (int shard = 0; shard < SHARDS; shard++) {
            databases.add(BlockDb.open(directory.resolve("shard" + shard), FeedFixture.options()));
        }
        feed = feed(FeedFixture.limits());
    }

    @AfterEach
    void stop() throws IOException {
        feed.close();
        for (BlockDb database : databases) {
            database.close();
        }
    }

    private Feed feed(FeedLimits limits) {
        return new Feed(limits, MemoryBudget.ofHeap(), host -> new ShardFeeder(sources, limits, host));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void put(int shard, String key) throws IOException {
        databases.get(shard).put(bytes(key), bytes(key));
    }

    /** Writes batches of ten entries to all shards in turn. */
    private void fill(String prefix, int batches, int valueBytes) throws IOException {
        for (int i = 0; i < batches; i++) {
            WriteBatch batch = new WriteBatch();
            for (int k = 0; k < 10; k++) {
                batch.put(bytes(prefix + i + "/" + k), bytes("v".repeat(valueBytes)));
            }
            databases.get(i % SHARDS).write(batch);
        }
    }

    private static WatchParameters request(WatchFilter selection, long from) {
        return new WatchParameters(selection, FeedFixture.EVERYTHING, SseFormat.TEXT, from, null);
    }

    private static WatchParameters after(@Nullable String id) {
        return new WatchParameters(FeedFixture.table(), FeedFixture.EVERYTHING, SseFormat.TEXT, 0, id);
    }

    private Wire watch(WatchParameters request) throws Exception {
        return watch(request, Wire.open());
    }

    private Wire watch(WatchParameters request, Wire wire) throws Exception {
        feed.watch(request, () -> wire);
        return wire;
    }

    private Reason refused(WatchParameters request) {
        return assertThrows(WatchRefusedException.class, () -> watch(request)).reason();
    }

    private static String field(Received.Event event, Pattern field) {
        return field.matcher(event.data()).results().findFirst().orElseThrow().group(1);
    }

    private static List<String> keys(Wire wire, int count) {
        return wire.awaitEvents(count).events().stream()
                .map(event -> field(event, KEY))
                .toList();
    }

    private static void assertEachOnceInOrder(int count, List<Received.Event> events) {
        assertEquals(count, events.size());
        Map<String, Long> last = new HashMap<>();
        for (Received.Event event : events) {
            Long before = last.put(field(event, LEDGER), event.sequence());
            assertTrue(before == null || before + 1 == event.sequence(), event::id);
        }
    }

    @Test
    void marksTheEndsOfBatches() throws Exception {
        FeedTest.assertMarksBatches(databases.get(1), this::watch);
    }

    @Test
    void aReplicaOfAnOlderReleaseGivesEntriesWithoutTheMark() throws Exception {
        older = true;
        fill("k", 1, 1);
        List<Received.Event> events = watch(after(null)).awaitEvents(10).events();
        assertTrue(events.stream().noneMatch(event -> event.data().contains("batch_end")));
    }

    @Test
    void earlierEntriesComeInTheOrderOfTime() throws Exception {
        fill("small", 150, 1000);
        fill("large", 2, 300_000);
        fill("late", 8, 1);
        List<Received.Event> events = watch(after(null)).awaitEvents(1600).events();
        assertEachOnceInOrder(1600, events);
        List<Long> times =
                events.stream().map(event -> Long.parseLong(field(event, TIME))).toList();
        assertEquals(times.stream().sorted().toList(), times);
        assertEquals(80, keys(watch(request(FeedFixture.prefix("late"), 0)), 80).size());
    }

    @Test
    void brokenConnectionsDuringWritesLoseAndRepeatNothing() throws Exception {
        List<Received.Event> events = new ArrayList<>();
        String id = null;
        for (int round = 0; round < 30; round++) {
            Wire wire = watch(after(id), Wire.breaking(Runnable::run, 12_000 + 97 * round));
            fill(round + "-", 6, 10);
            Received received = wire.awaitOver();
            events.addAll(received.events());
            id = received.lastId();
        }
        events.addAll(watch(after(id)).awaitEvents(1800 - events.size()).events());
        assertEachOnceInOrder(1800, events);
    }

    @Test
    void liveWatchersShareOneReadAndWaitForNoIdleShard() throws Exception {
        put(1, "old");
        List<Wire> wires = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            wires.add(watch(request(WatchFilter.ofAllTables(), -1)));
        }
        put(1, "new");
        wires.forEach(wire -> assertEquals(List.of("new"), keys(wire, 1)));
        assertEquals(1, reads.get());
    }

    @Test
    void aSlowWatcherKeepsOnlyItsBufferAndMissesNothing() throws Exception {
        Wire slow = watch(request(FeedFixture.table(), -1), Wire.stuck());
        Wire fast = watch(request(FeedFixture.table(), -1));
        fill("more than the tails hold", 3, 400_000);
        assertEachOnceInOrder(30, fast.awaitEvents(30).events());
        assertTrue(feed.counts().queuedBytes() < 1_000_000);
        slow.unstick();
        assertEachOnceInOrder(30, slow.awaitEvents(30).events());
    }

    @Test
    void aStreamOutlastsAShardThatIsDown() throws Exception {
        Wire wire = watch(request(FeedFixture.table(), -1));
        down.add(2);
        put(2, "delayed");
        put(0, "prompt");
        assertEquals(List.of("prompt"), keys(wire, 1));
        wire.await(() -> refusals.get() > 0);
        assertEquals(Reason.NOT_READY, refused(after(null)));
        assertEquals(List.of("prompt"), keys(watch(after(null).inShard(0)), 1));
        down.clear();
        assertEquals(List.of("prompt", "delayed"), keys(wire, 2));
        assertEquals(2, keys(watch(after(null)), 2).size());
    }

    @Test
    void aReplicaThatLagsLeavesTheReadToAnother() throws Exception {
        ShardSource.Start start = sources.call(0, source -> source.start(0));
        ShardSource.Query query =
                new ShardSource.Query(start.position(), start.end().next() + 1, null, 1000, true);
        assertThrows(NotServedException.class, () -> sources.call(0, source -> source.read(query)));
    }

    @Test
    void idsOfAnotherHistoryAreRefused() throws Exception {
        put(1, "a");
        String id = Objects.requireNonNull(watch(after(null)).awaitEvents(1).lastId());
        assertTrue(id.matches("\\w{32}-\\w\\.\\w\\.\\w-\\w{16}"), id);
        assertEquals(Reason.MALFORMED, refused(after("7")));
        assertEquals(Reason.OTHER_LEDGER, refused(after(id).inShard(1)));
        assertEquals(Reason.OTHER_LEDGER, refused(after("0".repeat(32) + id.substring(32))));
        assertEquals(Reason.BEYOND_THE_END, refused(after(id.replaceFirst("\\.\\w\\.", ".ff."))));
        assertEquals(Reason.OTHER_HISTORY, refused(after(id.replaceFirst("\\.\\w\\.", ".0."))));
        assertEquals(
                Reason.BEYOND_THE_END, refused(request(FeedFixture.table(), 99).inShard(1)));
        assertEquals(1, feed.counts().watchers());
    }

    @Test
    void aValueInATailIsNotSentAfterItsErasure() throws Exception {
        BlockDb database = databases.get(1);
        database.createTable(VERSIONS, TablePolicy.VERSIONED, true);
        Wire fast = watch(request(WatchFilter.ofAllTables(), -1));
        Wire slow = watch(request(WatchFilter.ofAllTables(), -1), Wire.stuck());
        database.put(bytes("fills the buffer"), new byte[100_000]);
        long sequence = database.put(VERSIONS, bytes("k"), bytes("secret")).sequence();
        assertTrue(fast.awaitEvents(2).events().get(1).data().contains("secret"));
        long erasure =
                database.erase(VERSIONS, bytes("k"), sequence, "asked for", "").sequence();
        put(1, "later");
        fast.awaitEvents(3);
        slow.unstick();
        String data = slow.awaitEvents(3).events().get(1).data();
        assertTrue(data.contains("\"value\":null,\"erasure_sequence\":" + erasure), data);
    }

    @Test
    void theIndexFindsTheEntriesOfAKey() throws Exception {
        fill("other", 630, 1000);
        Wire wire = watch(request(FeedFixture.key("other627/3"), 0).inShard(0));
        assertEquals(List.of("other627/3"), keys(wire, 1));
        assertEquals(1, reads.get());
    }

    @Test
    void rightsDecideWhatEachWatcherSees() throws Exception {
        databases.get(2).createTable(VERSIONS, TablePolicy.VERSIONED, true);
        FeedPermissions few = table -> table.equals(VERSIONS)
                ? FeedPermissions.EntryVisibility.NOTHING
                : FeedPermissions.EntryVisibility.WITHOUT_VALUE;
        Wire all = watch(request(WatchFilter.ofAllTables(), -1));
        Wire limited = watch(new WatchParameters(WatchFilter.ofAllTables(), few, SseFormat.TEXT, -1, null));
        databases.get(2).put(VERSIONS, bytes("hidden"), bytes("v"));
        put(2, "shown");
        assertTrue(all.awaitEvents(2).events().get(1).data().contains("\"value\":\"shown\""));
        assertEquals(List.of("shown"), keys(limited, 1));
        assertFalse(limited.received().events().get(0).data().contains("value"));
    }

    @Test
    void heartbeatsCarryThePositionAndAWatcherThatReadsNothingIsCut() throws Exception {
        Duration soon = Duration.ofMillis(10);
        Duration never = Duration.ofHours(1);
        feed.close();
        feed = feed(new FeedLimits(10, 64 << 10, 16 << 20, soon, never, never, 1));
        Wire idle = watch(request(FeedFixture.prefix("none"), -1));
        fill("other", SHARDS, 1);
        String end = watch(request(FeedFixture.table(), -1)).received().lastId();
        idle.await(() -> Objects.equals(end, idle.received().lastId()));

        feed.close();
        feed = feed(new FeedLimits(10, 64 << 10, 16 << 20, never, soon, never, 1));
        Wire stuck = watch(after(null), Wire.stuck());
        stuck.await(() -> feed.counts().cut() == 1);
        stuck.unstick();
        stuck.awaitOver();
    }
}
