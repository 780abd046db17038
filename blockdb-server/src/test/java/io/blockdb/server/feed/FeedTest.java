package io.blockdb.server.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.feed.WatchRefusedException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FeedTest {
    private static final TableName EVENTS = TableName.of("events");

    @TempDir
    Path directory;

    @Test
    void deliversEntriesWrittenAfterTheStart() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            db.put("before", "1");
            Wire one = db.watch(FeedFixture.key("k"), -1);
            Wire some = db.watch(FeedFixture.prefix("k"), -1);
            Wire all = db.watch(FeedFixture.table(), -1);
            long first = db.put("k", "v").sequence();
            db.put("kk", "w");
            db.put("other", "x");

            assertEquals(
                    List.of(first, first + 1, first + 2), all.awaitEvents(3).sequences());
            assertEquals(List.of(first, first + 1), some.awaitEvents(2).sequences());
            Received received = one.awaitEvents(1);
            assertEquals(List.of(first), received.sequences());
            Received.Event event = received.events().get(0);
            assertEquals("entry", event.name());
            assertTrue(event.data().startsWith("{\"sequence_number\":" + first + ",\"height\":"), event::data);
            assertTrue(
                    event.data()
                            .contains(
                                    "\"table\":\"default\",\"key\":\"k\",\"encoding\":\"text\",\"kind\":\"put\",\"value\":\"v\",\"timestamp\":"),
                    event::data);
        }
    }

    @Test
    void deliversFromAnySequenceOn() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            for (int i = 0; i < 50; i++) {
                db.put("k" + i, "v");
            }
            List<Long> all = db.expected(0, entry -> entry.table().equals(TableName.DEFAULT));
            for (long from : new long[] {0, 1, all.get(0), all.get(17), all.get(49), all.get(49) + 1}) {
                Wire wire = db.watch(FeedFixture.table(), from);
                List<Long> behind = all.stream().filter(s -> s >= from).toList();
                assertEquals(behind, wire.awaitEvents(behind.size()).sequences());
            }
        }
    }

    @Test
    @Tag("gate")
    void marksTheLastEntryOfABatchThatEachWatcherGets() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            assertMarksBatches(db.database(), request -> db.watch(request, Wire.open()));
        }
    }

    interface WatchStarter {
        Wire start(WatchParameters request) throws Exception;
    }

    /** With watchers that are up to date, and with those that start later. The batch is larger than a page of a shard. */
    static void assertMarksBatches(BlockDb database, WatchStarter starter) throws Exception {
        FeedPermissions onlyDefault = table -> table.equals(EVENTS)
                ? FeedPermissions.EntryVisibility.NOTHING
                : FeedPermissions.EntryVisibility.WITH_VALUE;
        List<WatchParameters> requests = new ArrayList<>();
        for (WatchFilter filter : List.of(
                FeedFixture.key("a1"),
                FeedFixture.prefix("a"),
                FeedFixture.table(),
                WatchFilter.ofAllTables(),
                WatchFilter.ofTables(List.of(EVENTS, TableName.of("_requests"))))) {
            requests.add(new WatchParameters(filter, FeedFixture.EVERYTHING, SseFormat.TEXT, 0, null));
        }
        requests.add(new WatchParameters(WatchFilter.ofAllTables(), onlyDefault, SseFormat.TEXT, 0, null));
        List<String> marks = List.of("E", "-EE", "--EE", "---EE", "-E", "--EE");
        List<Wire> early = new ArrayList<>();
        for (WatchParameters request : requests) {
            early.add(starter.start(request));
        }
        WriteBatch batch = new WriteBatch().requestId("r");
        List.of("a1", "a2", "b")
                .forEach(key ->
                        batch.put(key.getBytes(UTF_8), "v".repeat(140_000).getBytes(UTF_8)));
        database.write(batch.put(EVENTS, new byte[] {1}, new byte[0]));
        database.put("a3".getBytes(UTF_8), new byte[0]);
        for (int i = 0; i < requests.size(); i++) {
            for (Wire wire : List.of(early.get(i), starter.start(requests.get(i)))) {
                assertEquals(
                        marks.get(i),
                        wire.awaitEvents(marks.get(i).length()).events().stream()
                                .map(event -> event.data().contains("\"batch_end\":true") ? "E" : "-")
                                .collect(Collectors.joining()));
            }
        }
    }

    @Test
    void aWatchEndsAtTheFirstEntryOfANamedTableThatItMayNotSee() throws Exception {
        Duration minute = Duration.ofMinutes(1);
        FeedLimits renewing = new FeedLimits(100, 64 << 10, 16 << 20, minute, minute, Duration.ofMillis(20), 2);
        try (FeedFixture db = FeedFixture.in(directory, renewing)) {
            long before = db.put("before", "v").sequence();
            db.database().put(EVENTS, new byte[] {1}, new byte[0]);
            db.put("after", "v");
            FeedPermissions rights = table -> table.equals(EVENTS)
                    ? FeedPermissions.EntryVisibility.NOTHING
                    : FeedPermissions.EntryVisibility.WITH_VALUE;
            WatchFilter both = WatchFilter.ofTables(List.of(EVENTS, TableName.DEFAULT));
            Received received = db.watch(new WatchParameters(both, rights, SseFormat.TEXT, 0, null), Wire.open())
                    .awaitOver();
            assertEquals(
                    List.of(before + 1, before + 2),
                    db.resume(both, received.lastId()).awaitEvents(2).sequences());
        }
    }

    @Test
    void beginsInTheMiddleOfABlock() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 10; i++) {
                batch.put(("k" + i).getBytes(UTF_8), new byte[] {1});
            }
            long first = db.database().write(batch).sequence();
            Wire wire = db.watch(FeedFixture.table(), first + 7);
            assertEquals(
                    List.of(first + 7, first + 8, first + 9),
                    wire.awaitEvents(3).sequences());

            String id = Objects.requireNonNull(wire.received().events().get(0).id());
            assertEquals(
                    List.of(first + 8, first + 9),
                    db.resume(FeedFixture.table(), id).awaitEvents(2).sequences());
        }
    }

    @Test
    void resumesAfterTheGivenId() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            Wire wire = db.watch(FeedFixture.key("k"), -1);
            wire.await(() -> wire.received().lastId() != null);
            String id = Objects.requireNonNull(wire.received().lastId());
            long missed = db.put("k", "while away").sequence();
            assertEquals(
                    List.of(missed),
                    db.resume(FeedFixture.key("k"), id).awaitEvents(1).sequences());
        }
    }

    @Test
    void showsBytesThatAreNoTextInBase64AndDeletesAndExpiry() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            db.database().createTable(EVENTS, TablePolicy.VERSIONED, false);
            Wire wire = db.watch(WatchFilter.ofTable(EVENTS), -1);
            db.database().put(EVENTS, "k".getBytes(UTF_8), new byte[] {(byte) 0xff, 0});
            db.database().delete(EVENTS, "k".getBytes(UTF_8));
            long expires = System.currentTimeMillis() * 1000 + 3_600_000_000L;
            db.database()
                    .write(new WriteBatch().author("anna").put(EVENTS, "e\n\"".getBytes(UTF_8), new byte[0], expires));
            List<Received.Event> events = wire.awaitEvents(3).events();
            assertTrue(events.get(0)
                    .data()
                    .contains("\"key\":\"aw==\",\"encoding\":\"base64\",\"kind\":\"put\",\"value\":\"/wA=\""));
            assertTrue(events.get(1).data().contains("\"kind\":\"delete\",\"value\":null"), events.get(1)::data);
            assertTrue(events.get(2).data().contains("\"key\":\"e\\n\\\"\""), events.get(2)::data);
            assertTrue(events.get(2).data().contains("\"expires_at\":" + expires), events.get(2)::data);
            assertTrue(events.get(2).data().endsWith("\"author\":\"anna\",\"batch_end\":true}"), events.get(2)::data);
        }
    }

    @Test
    void erasedValuesAreNotDelivered() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            db.database().createTable(EVENTS, TablePolicy.VERSIONED, true);
            long sequence = db.database()
                    .put(EVENTS, new byte[] {'k'}, "secret".getBytes(UTF_8))
                    .sequence();
            long erasure = db.database()
                    .erase(EVENTS, new byte[] {'k'}, sequence, "asked for", "")
                    .sequence();
            Received received = db.watch(WatchFilter.ofTable(EVENTS), 0).awaitEvents(1);
            assertTrue(
                    received.events().get(0).data().contains("\"value\":null,\"erasure_sequence\":" + erasure),
                    received.events().get(0)::data);
        }
    }

    @Test
    void deliversOnlyPermittedEntries() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            TableName secret = TableName.of("secret");
            TableName open = TableName.of("open");
            FeedPermissions rights = table -> table.equals(secret)
                    ? FeedPermissions.EntryVisibility.NOTHING
                    : table.equals(open)
                            ? FeedPermissions.EntryVisibility.WITH_VALUE
                            : FeedPermissions.EntryVisibility.WITHOUT_VALUE;
            Wire wire = db.watch(
                    new WatchParameters(WatchFilter.ofAllTables(), rights, SseFormat.BASE64, -1, null), Wire.open());
            db.database().put(secret, new byte[] {1}, new byte[] {1});
            db.database().createTable(EVENTS, TablePolicy.VERSIONED, false);
            db.database().put(EVENTS, new byte[] {2}, new byte[] {2});
            db.database().put(open, new byte[] {'3'}, new byte[] {'3'});
            List<Received.Event> events = wire.awaitEvents(2).events();
            assertEquals(2, events.size());
            assertTrue(events.get(0).data().contains("\"table\":\"events\""));
            assertFalse(events.get(0).data().contains("\"value\""));
            assertTrue(events.get(1).data().contains("\"encoding\":\"base64\",\"kind\":\"put\",\"value\":\"Mw==\""));
        }
    }

    @Test
    void refusesIdsOfOtherLedgersAndSequencesThatAreNotThere() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory.resolve("a"));
                FeedFixture other = FeedFixture.in(directory.resolve("b"))) {
            db.put("k", "v");
            other.put("k", "v");
            Received foreign = other.watch(FeedFixture.table(), 0).awaitEvents(1);
            String id = Objects.requireNonNull(foreign.lastId());
            assertEquals(Reason.OTHER_LEDGER, refused(db, -1, id));
            assertEquals(Reason.MALFORMED, refused(db, -1, "17"));
            assertEquals(Reason.MALFORMED, refused(db, -1, id.toUpperCase(Locale.ROOT)));
            long end = db.ledger().entries();
            assertEquals(Reason.BEYOND_THE_END, refused(db, end + 1, null));
            EventId own = new EventId(Objects.requireNonNull(db.ledger().ledgerId()), end, 0);
            assertEquals(Reason.OTHER_HISTORY, refused(db, -1, own.toString()));
            assertEquals(Reason.BEYOND_THE_END, refused(db, -1, new EventId(own.ledger(), end + 1, 0).toString()));
            assertNotNull(db.watch(FeedFixture.table(), end));
        }
    }

    private static Reason refused(FeedFixture db, long from, @Nullable String id) {
        WatchParameters request =
                new WatchParameters(FeedFixture.table(), FeedFixture.EVERYTHING, SseFormat.TEXT, from, id);
        return assertThrows(
                        WatchRefusedException.class,
                        () -> db.feed.watch(request, () -> {
                            throw new AssertionError("an answer was begun");
                        }))
                .reason();
    }

    @Test
    void refusesTooManyWatchers() throws Exception {
        FeedLimits limits = new FeedLimits(
                2, 1 << 10, 1 << 20, Duration.ofSeconds(60), Duration.ofSeconds(60), Duration.ofSeconds(60), 1);
        try (FeedFixture db = FeedFixture.in(directory, limits)) {
            Wire first = db.watch(FeedFixture.table(), -1);
            db.watch(FeedFixture.key("k"), -1);
            assertEquals(Reason.TOO_MANY, refused(db, -1, null));
            first.abort();
            db.put("a", "this event reveals that the first watcher is gone");
            first.await(() -> db.feed.counts().watchers() == 1);
            db.watch(FeedFixture.table(), -1);
        }
    }

    @Test
    void continuesAfterTheDatabaseWasReopened() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            Wire live = db.watch(FeedFixture.table(), -1);
            long first = db.put("a", "1").sequence();
            live.awaitEvents(1);
            db.reopen();
            db.put("b", "2");
            Wire late = db.watch(FeedFixture.table(), first);
            db.put("c", "3");
            assertEquals(
                    List.of(first, first + 1, first + 2), live.awaitEvents(3).sequences());
            assertEquals(
                    List.of(first, first + 1, first + 2), late.awaitEvents(3).sequences());
        }
    }

    @Test
    void disconnectsWatchersIfTheHistoryWasReplaced() throws Exception {
        Path copy = directory.resolve("copy");
        try (FeedFixture db = FeedFixture.in(directory.resolve("db"))) {
            db.put("a", "1");
            db.database().backup(copy, BackupOptions.DEFAULT, (done, total) -> {});
            Wire wire = db.watch(FeedFixture.table(), -1);
            db.put("b", "2");
            wire.awaitEvents(1);
            db.close(db.database());
            db.open(copy);
            Received received = wire.awaitOver();
            assertTrue(wire.hasEnded());
            Received.Event last = received.events().get(received.events().size() - 1);
            assertEquals("error", last.name());
            assertTrue(last.data().contains("\"error\":\"Conflict\""), last::data);
            db.put("b", "otherwise");
            assertEquals(Reason.OTHER_HISTORY, refused(db, -1, received.lastId()));
        }
    }

    @Test
    void announcesThatItStops() throws Exception {
        Wire wire;
        try (FeedFixture db = FeedFixture.in(directory)) {
            wire = db.watch(FeedFixture.table(), -1);
            db.put("a", "1");
            wire.awaitEvents(1);
        }
        List<Received.Event> events = wire.received().events();
        assertEquals(2, events.size());
        assertTrue(events.get(1).data().contains("\"error\":\"NotReady\""));
        assertTrue(wire.hasEnded());
    }

    @Test
    void heartbeatAdvancesTheResumePosition() throws Exception {
        FeedLimits limits = new FeedLimits(
                10, 64 << 10, 1 << 20, Duration.ofMillis(1), Duration.ofSeconds(60), Duration.ofSeconds(60), 1);
        try (FeedFixture db = FeedFixture.in(directory, limits)) {
            Wire wire = db.watch(FeedFixture.key("k"), -1);
            for (int i = 0; i < 20; i++) {
                db.put("other" + i, "v");
            }
            long end = db.ledger().entries();
            wire.await(() -> {
                String id = wire.received().lastId();
                EventId parsed = id == null ? null : EventId.parse(id);
                return parsed != null && parsed.next() == end;
            });
            assertTrue(wire.received().events().isEmpty());
        }
    }

    @Test
    void findsTheEntriesOfAKeyByTheIndex() throws Exception {
        try (FeedFixture db = FeedFixture.in(directory)) {
            db.database().createTable(EVENTS, TablePolicy.VERSIONED, false);
            for (int block = 0; block < 30; block++) {
                WriteBatch batch = new WriteBatch();
                for (int i = 0; i < 200; i++) {
                    batch.put(EVENTS, ("k" + (i + block) % 500).getBytes(UTF_8), new byte[] {1});
                }
                db.database().write(batch);
            }
            List<Long> expected = db.expected(0, entry -> new String(entry.key(), UTF_8).equals("k210"));
            Wire wire = db.watch(WatchFilter.ofKey(EVENTS, "k210".getBytes(UTF_8)), 0);
            db.database().put(EVENTS, "k210".getBytes(UTF_8), new byte[] {2});
            Received received = wire.awaitEvents(expected.size() + 1);
            assertEquals(expected, received.sequences().subList(0, expected.size()));
        }
    }

    @Test
    void readerOfAClosedDatabaseGetsAnError() throws IOException {
        try (FeedFixture db = FeedFixture.in(directory)) {
            db.close(db.database());
            assertEquals(Reason.NOT_READY, refused(db, -1, null));
            db.open(directory);
        }
    }

    @Test
    void disconnectsWatchersWhoLostTheirRight() throws Exception {
        FeedLimits limits = new FeedLimits(
                10, 64 << 10, 1 << 20, Duration.ofSeconds(60), Duration.ofSeconds(60), Duration.ofMillis(1), 1);
        AtomicBoolean may = new AtomicBoolean(true);
        FeedPermissions rights = new FeedPermissions() {
            @Override
            public EntryVisibility of(TableName table) {
                return EntryVisibility.WITH_VALUE;
            }

            @Override
            public boolean renew() {
                return may.get();
            }
        };
        try (FeedFixture db = FeedFixture.in(directory, limits)) {
            Wire revoked =
                    db.watch(new WatchParameters(FeedFixture.table(), rights, SseFormat.TEXT, -1, null), Wire.open());
            Wire other = db.watch(FeedFixture.table(), -1);
            db.put("a", "1");
            revoked.awaitEvents(1);
            may.set(false);
            Received received = revoked.awaitOver();
            assertTrue(received.events().get(1).data().contains("\"error\":\"Unauthorized\""));
            db.put("b", "2");
            assertEquals(2, other.awaitEvents(2).events().size());
            assertEquals(1, revoked.received().sequences().size());
        }
    }
}
