package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.Revision;
import io.blockdb.db.WriteBatch;
import io.blockdb.raft.calls.Calls;
import io.blockdb.service.ActivityReader;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.NotServedException;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares scans and searches at random cuts with a sorted map. Each cut has a committed transaction whose parts are open. */
final class ListingsTest extends WithThreeShards {
    private final long seed = Seed.value();
    private final Random random = new Random(seed);
    private final String which = "-Dblockdb.seed=" + seed;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("gate")
    void crossShardSnapshotsKeepTheirScanAndSearchResults(boolean indexed) throws IOException {
        if (indexed) {
            shards.define(new Operation.CreateIndex(TABLE, "by-n", "n", false));
        }
        NavigableMap<String, Integer> now = new TreeMap<>();
        Map<Cut, NavigableMap<String, Integer>> cuts = new LinkedHashMap<>();
        for (int round = 0; round < 10; round++) {
            shards.decide("t" + round, PartitionedBatch.of(shards.layout, change(now)));
            cuts.put(shards.reads.cut(), new TreeMap<>(now));
            shards.recover();
        }
        for (int shard = 0; shard < ThreeShards.COUNT; shard++) {
            shards.ledger(shard).buildIndexes((done, total) -> {});
        }
        for (Map.Entry<Cut, NavigableMap<String, Integer>> cut : cuts.entrySet()) {
            checkScans(cut.getKey(), cut.getValue());
            checkSearches(cut.getKey(), cut.getValue(), indexed);
            checkGroups(cut.getKey(), cut.getValue());
        }
    }

    @Test
    @Tag("gate")
    void aScanCountsOnePageOfEachShard() throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < 300; i++) {
            batch.put(TABLE, bytes("k" + i), new byte[10_000]);
        }
        commit("t", batch);
        AtomicInteger counted = new AtomicInteger();
        ShardScanSpec all = new ShardScanSpec(TABLE, KeyRange.all(), false, false, false);
        MergedRows rows = shards.reads.list(all, 1_000, shards.reads.cut(), counted::addAndGet);
        assertEquals(680_000, counted.get(), 10_000);
        for (int i = 0; i < 300; i++) {
            assertEquals(10_000, rows.next().value().length);
        }
        assertEquals(680_000, counted.get(), 10_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 100})
    @Tag("gate")
    void aHistoryLeavesOutLargeValues(int countMax) throws IOException {
        List<Integer> lengths = List.of(20_000, 5, 30_000, 40_000, 6, 50_000);
        for (int length : lengths) {
            commit("t" + length, new WriteBatch().put(TABLE, bytes("k"), new byte[length]));
        }
        List<Integer> found = new ArrayList<>();
        for (long next = 0; next >= 0; ) {
            ShardReader.History page = shards.reads.history(
                    new ShardReader.HistoryRange(TABLE, bytes("k"), next, countMax, 45_000), shards.reads.cut());
            assertEquals(Math.min(countMax, 3), page.revisions().size());
            for (ShardReader.HistoryRow past : page.revisions()) {
                int length = shards.reads.revision(TABLE, past.row()).value().length;
                assertEquals(length > 10 ? length : 0, past.row().leftOut());
                found.add(length);
            }
            next = page.next();
        }
        assertEquals(lengths, found);
    }

    private void commit(String id, WriteBatch batch) throws IOException {
        shards.decide(id, PartitionedBatch.of(shards.layout, batch));
        shards.recover();
    }

    private WriteBatch change(Map<String, Integer> now) {
        WriteBatch batch = new WriteBatch();
        random.ints(100, 200).distinct().limit(25).mapToObj(Integer::toString).forEach(key -> {
            if (now.remove(key) != null && random.nextBoolean()) {
                batch.delete(TABLE, bytes(key));
            } else {
                now.put(key, random.nextInt(10));
                batch.put(
                        TABLE,
                        bytes(key),
                        bytes("{\"n\":" + now.get(key) + "}" + " ".repeat(random.nextInt(10) == 0 ? 20_000 : 0)));
            }
        });
        return batch;
    }

    private Map.Entry<String, Integer> entry(ShardRow row) throws IOException {
        return Map.entry(
                new String(row.key(), UTF_8), shards.reads.revision(TABLE, row).value()[5] - '0');
    }

    private void checkScans(Cut cut, NavigableMap<String, Integer> content) throws IOException {
        NavigableMap<String, Integer> expected = content.subMap("110", true, "190", false);
        for (boolean reverse : List.of(false, true)) {
            MergedRows rows = shards.reads.list(
                    new ShardScanSpec(TABLE, KeyRange.between(bytes("110"), bytes("190")), reverse, false, false),
                    1,
                    cut,
                    bytes -> {});
            List<Map.Entry<String, Integer>> found = new ArrayList<>();
            for (ShardRow row; (row = rows.next()) != null; ) {
                found.add(entry(row));
            }
            assertEquals(List.copyOf((reverse ? expected.descendingMap() : expected).entrySet()), found, which);
        }
    }

    private void checkSearches(Cut cut, Map<String, Integer> content, boolean indexed) throws IOException {
        List<Map.Entry<String, Integer>> expected = content.entrySet().stream()
                .filter(entry -> entry.getValue() >= 3)
                .toList();
        Query query = Query.of(TABLE).where("n >= 3").limit(1 + random.nextInt(7));
        Hits counted = shards.reads.search(query.counting(), cut, () -> {}).rest();
        assertEquals(expected.size(), counted.count(), which);
        assertEquals(indexed ? "by-n" : null, counted.index(), which);
        assertEquals(
                expected,
                pages(query, cut).stream().sorted(Map.Entry.comparingByKey()).toList(),
                which);
        assertEquals(
                expected.stream().sorted(Map.Entry.comparingByValue()).toList(), pages(query.order("n"), cut), which);
    }

    private void checkGroups(Cut cut, Map<String, Integer> content) throws IOException {
        Query query = Query.of(TABLE).where("n >= 3").groupBy("n").sum("n, m").limit(1 + random.nextInt(4));
        Map<Integer, Integer> expected = new TreeMap<>();
        content.values().stream().filter(n -> n >= 3).forEach(n -> expected.merge(n, n, Integer::sum));
        List<String> found = new ArrayList<>();
        byte[] after = null;
        do {
            CrossShardSearch.Page page = shards.reads.search(query.after(after), cut, () -> {});
            page.rest()
                    .groups()
                    .forEach(group -> found.add(
                            group.values().get("n") + "=" + group.values().get("sum(n)")));
            Hits.Gap gap = page.rest().gaps().get(0);
            assertEquals(
                    List.of("m", page.rest().count(), true), List.of(gap.field(), gap.missing(), gap.unknown()), which);
            after = page.next();
        } while (after != null);
        assertEquals(expected.entrySet().toString(), found.toString(), which);
    }

    @Test
    void aMemberThatKnowsNoGroupsStillFindsEntries() throws IOException {
        CrossShardSearch.Result result = new CrossShardSearch.Result(List.of(), null, 7, 9, null);
        ShardReader older = Calls.proxy(ShardReader.class, (proxy, method, arguments) -> {
            if (!method.getName().equals("search")) {
                throw new NotServedException("the member does not serve " + method.getName());
            }
            return result;
        });
        Query query = Query.of(TABLE).where("n >= 3").counting();
        Cut cut = shards.reads.cut();
        assertEquals(
                result, CrossShardSearch.ask(older, query, null, cut, () -> {}).result());
        assertThrows(
                NotServedException.class, () -> CrossShardSearch.groups(older, query.sum("n"), cut, null, () -> {}));
    }

    @Test
    void aFilteredDiffFromAnOlderMemberReportsItsComparedCountAsUnknown() throws IOException {
        ShardReader older = Calls.proxy(ShardReader.class, (proxy, method, arguments) -> {
            if (!method.getName().equals("diff")) {
                throw new NotServedException("the member does not serve " + method.getName());
            }
            return ShardReader.BasicDiff.of(new DiffPage(List.of(), DiffTotals.NONE, null, 9));
        });
        CrossShardDiff diff = new CrossShardDiff(null, null, new DatedCut(shards.reads.cut(), 0), warning -> {});
        assertEquals(DiffTotals.NONE, diff.ask(older, DiffQuery.of(TABLE)).totals());
        DiffTotals unknown = diff.ask(older, DiffQuery.of(TABLE).where("n > 1")).totals();
        assertEquals(-1, DiffTotals.NONE.withGaps(5, List.of()).plus(unknown).compared());
    }

    @Test
    void anOlderMemberIsNeverAskedWithoutAFilterThatItDoesNotKnow() throws IOException {
        ActivityReader.Part part = new ActivityReader.Part(0, new ActivityPage(List.of(), 0, 0, 0, DiffTotals.NONE));
        DiffPage page = new DiffPage(List.of(), DiffTotals.NONE, null, 9);
        ShardReader older = Calls.proxy(ShardReader.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "activity" -> part;
            case "diffWithGaps" -> page;
            case "diff" -> ShardReader.BasicDiff.of(page);
            default -> throw new NotServedException("the member does not serve " + method.getName());
        });
        Cut cut = shards.reads.cut();
        ActivityQuery known = ActivityQuery.all().table(TABLE).by("ann").where("n > 1");
        assertEquals(part, CrossShardReads.activity(older, cut, cut, known, 1));
        for (ActivityQuery query : List.of(
                known.reference("T-1"),
                known.keyContains("k"),
                known.changedField("n"),
                known.scope(ActivityQuery.Scope.ALL))) {
            assertThrows(NotServedException.class, () -> CrossShardReads.activity(older, cut, cut, query, 1));
        }
        CrossShardDiff diff = new CrossShardDiff(null, null, new DatedCut(cut, 0), warning -> {});
        assertThrows(
                NotServedException.class,
                () -> diff.ask(older, DiffQuery.of(TABLE).changedField("n")));
    }

    @Test
    void theSeveralUsersWarningIsDerivedByAnExtraQueryToAnOlderMember() throws IOException {
        commit("t", new WriteBatch().onBehalfOf("several users", null).put(TABLE, bytes("k"), bytes("v")));
        RecordChange change = shards.reads
                .diff(null, new DatedCut(shards.reads.cut(), 0), DiffQuery.of(TABLE), warning -> {})
                .changes()
                .get(0);
        List<ActivityPage.Row> rows = List.of(new ActivityPage.Row("", 0, TABLE, change, null));
        ShardReader older = Calls.proxy(ShardReader.class, (proxy, method, arguments) -> {
            boolean found = arguments[2].toString().contains("several users");
            return switch (method.getName()) {
                case "activity" ->
                    new ActivityReader.Part(0, new ActivityPage(found ? rows : List.of(), 1, 0, 0, DiffTotals.NONE));
                case "diffWithGaps" -> new DiffPage(found ? List.of(change) : List.of(), DiffTotals.NONE, null, 1);
                default -> throw new NotServedException("the member does not serve " + method.getName());
            };
        });
        Cut cut = shards.reads.cut();
        List<String> warnings = new ArrayList<>();
        CrossShardDiff diff = new CrossShardDiff(null, null, new DatedCut(cut, 0), warnings::add);
        assertEquals(List.of(), diff.ask(older, DiffQuery.of(TABLE).by("ann")).changes());
        assertEquals(1, warnings.size());
        ActivityReader.Part part =
                CrossShardReads.activity(older, cut, cut, ActivityQuery.all().by("ann"), 1, warnings::add);
        assertEquals(List.of(), part.page().rows());
        assertEquals(2, warnings.size());
    }

    @Test
    void currenciesComeFromEachMemberThatKnowsThem() throws IOException {
        Hits.Group group =
                new Hits.Group(1, Map.of("sum(n)", BigDecimal.TEN), new byte[1], Map.of("ccy", List.of("EUR")));
        CrossShardSearch.Sums sums =
                CrossShardSearch.Sums.of(new Hits(List.of(), 1, true, 1, null, List.of(), List.of(group)));
        for (String served : List.of("sum", "inquire")) {
            ShardReader member = Calls.proxy(ShardReader.class, (proxy, method, arguments) -> {
                if (!method.getName().equals(served)) {
                    throw new NotServedException("the member does not serve " + method.getName());
                }
                return served.equals("sum") ? sums : sums.answer();
            });
            Hits.Group found = CrossShardSearch.groups(
                            member, Query.of(TABLE).sum("n"), shards.reads.cut(), null, () -> {})
                    .groups()
                    .get(0);
            assertEquals(group.values(), found.values());
            assertEquals(served.equals("sum") ? group.currencies() : Map.of(), found.currencies());
        }
    }

    private List<Map.Entry<String, Integer>> pages(Query query, Cut cut) throws IOException {
        List<Map.Entry<String, Integer>> found = new ArrayList<>();
        byte[] after = null;
        do {
            CrossShardSearch.Page page = shards.reads.search(query.after(after), cut, () -> {});
            assertTrue(page.hits().size() <= query.limit(), which);
            for (CrossShardSearch.Hit hit : page.hits()) {
                found.add(entry(hit.row()));
            }
            after = page.next();
        } while (after != null);
        return found;
    }

    @Test
    void aScanOfATransactionShowsItsOwnWrites() throws IOException {
        shards.decide("before", shards.puts("old", "0a", "1a", "1c", "2a"));
        ShardTransaction transaction = shards.begin("t");
        transaction.delete(TABLE, shards.key("1a"));
        transaction.put(TABLE, shards.key("1b"), bytes("new"), 0);
        transaction.put(TABLE, shards.key("0a"), bytes("changed"), 0);
        List<String> values = new ArrayList<>();
        try (ShardTransaction.Scan scan = transaction.scan(TABLE, KeyRange.all())) {
            for (Revision entry; (entry = scan.next()) != null; ) {
                values.add(new String(entry.value(), UTF_8));
            }
        }
        assertEquals(List.of("changed", "new", "old", "old"), values);
        transaction.commit();
        assertEquals("changed - new", shards.stored("0a", "1a", "1b"));
    }

    @Test
    void aTableExistsAsSoonAsItsFirstKeyIsCommitted() throws IOException {
        TableName fresh = TableName.of("fresh");
        shards.decide(
                "t",
                PartitionedBatch.of(
                        shards.layout, shards.batch(TABLE, "x", "0a").put(fresh, shards.key(fresh, "1a"), bytes("x"))));
        assertEquals(
                List.of(TABLE, TableName.DEFAULT, fresh),
                shards.reads.tables(false, shards.reads.cut()).stream()
                        .map(table -> table.info().name())
                        .toList());
    }
}
