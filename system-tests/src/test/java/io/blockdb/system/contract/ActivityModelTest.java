package io.blockdb.system.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.raft.group.MemberConfig.FounderCheck;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.MemberNode;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares what each caller sees of random histories with a plain list of all that was done. */
@Timeout(300)
@Tag("gate")
class ActivityModelTest {
    private static final List<TableName> TABLES =
            Stream.of("a", "b", "c").map(TableName::of).toList();
    private static final List<String> USERS = List.of("ann", "ben", "cy");

    private final Random random = Seed.random();
    private final List<Deed> deeds = new ArrayList<>();
    private final Map<String, Stored> current = new HashMap<>();
    private final Set<Stored> erased = new HashSet<>();
    private final List<Mark> marks = new ArrayList<>(List.of(new Mark(ReadPoint.NOW.time(1), 0)));
    private Node node;
    private String app;

    @TempDir
    Path directory;

    private record Stored(int number, long sequence, boolean tooLong) {}

    private record Deed(TableName table, String key, Kind kind, String user, Stored before, Stored after) {}

    private record Mark(ReadPoint point, int deeds) {}

    private record Viewer(Store store, boolean audits, List<TableName> reads) {}

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    @Test
    void alone() throws IOException {
        node = EmbeddedNode.start(
                directory, Options.defaults().withSegmentSize(1 << 20), "node1", "127.0.0.1:0", 0, true);
        run();
    }

    @Test
    @Tag("full")
    void withShards() throws IOException {
        ServerConfig config = ServerConfig.of(Map.of(
                "database.data_dir",
                directory.toString(),
                "server.port",
                Integer.toString(Ports.reserveForMember()),
                "cluster.shards",
                "3"));
        node = MemberNode.start(config, config.options(), FounderCheck.NONE);
        run();
    }

    private Store as(String name, Grant... grants) throws IOException {
        String id = node.principals().add(name, List.of(grants), "").id();
        String token = node.principals().createToken(id, "", 0, "").text().reveal();
        CallerAuthenticator logins = new CallerAuthenticator(
                ServerConfig.of(Map.of("auth.enabled", "true")), node, InstantSource.system(), InstantSource.system());
        RequestMetadata facts = new RequestMetadata("1", "GET", "/", "127.0.0.1", "Bearer " + token);
        return logins.guard(facts, logins.admit(facts, false), Runnable::run).store();
    }

    private <T> T any(List<T> items) {
        return items.get(random.nextInt(items.size()));
    }

    private void run() throws IOException {
        node.awaitOpen();
        for (TableName table : TABLES) {
            node.store().define(new Operation.CreateTable(table, TablePolicy.VERSIONED, true), "");
        }
        Grant readsFirst = Grant.of(Role.READER, TABLES.get(0));
        List<Viewer> viewers = List.of(
                new Viewer(as("admin", Grant.of(Role.ADMIN)), true, TABLES),
                new Viewer(as("reader", Grant.of(Role.READER)), false, TABLES),
                new Viewer(as("clerk", readsFirst, Grant.of(Role.WRITER)), false, TABLES.subList(0, 1)),
                new Viewer(as("auditor", readsFirst, Grant.of(Role.AUDITOR)), true, TABLES.subList(0, 1)),
                new Viewer(as("app", Grant.of(Role.WRITER)), false, List.of()));
        app = node.principals().named("app").id();
        for (int step = Sample.size(40, 120); step > 0; step--) {
            if (deeds.isEmpty() || random.nextInt(5) > 0) {
                write(any(USERS));
            } else {
                erase(any(deeds), any(USERS));
            }
            marks.add(new Mark(
                    ReadPoint.NOW.cut(
                            Task.await(node.store().read(ReadPoint.NOW)).cut()),
                    deeds.size()));
            for (Viewer viewer : viewers) {
                int to = random.nextInt(marks.size());
                compare(
                        viewer,
                        marks.get(random.nextInt(to + 1)),
                        random.nextBoolean() ? marks.get(to) : new Mark(ReadPoint.NOW, deeds.size()));
            }
        }
    }

    private void write(String user) throws IOException {
        WriteBatch batch = new WriteBatch().author(app).onBehalfOf(user, null);
        List<Deed> planned = new ArrayList<>();
        for (int slot : random.ints(random.nextInt(1, 8), 0, 30).distinct().toArray()) {
            TableName table = TABLES.get(slot % 3);
            String key = "k" + slot / 3;
            Stored before = current.get(table + key);
            if (before != null && random.nextInt(4) == 0) {
                batch.delete(table, key.getBytes(UTF_8));
                planned.add(new Deed(table, key, Kind.DELETED, user, before, null));
            } else {
                Stored after = new Stored(deeds.size() + planned.size(), -1, random.nextInt(40) == 0);
                batch.put(
                        table,
                        key.getBytes(UTF_8),
                        (json(after) + " ".repeat(after.tooLong ? ActivityQuery.VALUE_BYTES_MAX : 0)).getBytes(UTF_8));
                planned.add(new Deed(table, key, before == null ? Kind.ADDED : Kind.CHANGED, user, before, after));
            }
        }
        Task.await(node.store().write(batch, Runnable::run));
        StoreSnapshot now = Task.await(node.store().read(ReadPoint.NOW));
        for (Deed deed : planned) {
            Entry entry = now.get(deed.table, deed.key.getBytes(UTF_8), EntryDetail.VALUE);
            Stored after = entry == null
                    ? null
                    : new Stored(deed.after.number, entry.revision().sequence(), deed.after.tooLong);
            current.put(deed.table + deed.key, after);
            deeds.add(new Deed(deed.table, deed.key, deed.kind, user, deed.before, after));
        }
    }

    private static String json(Stored value) {
        return "{\"n\":" + value.number + "}";
    }

    private void erase(Deed write, String user) throws IOException {
        if (write.after != null && erased.add(write.after)) {
            byte[] key = write.key.getBytes(UTF_8);
            node.ledger(node.store().shardOf(write.table, key))
                    .database()
                    .erase(write.table, key, write.after.sequence, "asked for", app + "/" + user);
            deeds.add(new Deed(write.table, write.key, Kind.ERASED, user, write.after, null));
        }
    }

    private void compare(Viewer viewer, Mark from, Mark to) throws IOException {
        TableName table = random.nextInt(3) == 0 ? any(TABLES) : null;
        DiffQuery filter = DiffQuery.of(TableName.DEFAULT).limit(random.nextInt(1, 60));
        Predicate<Deed> wanted = deed ->
                (viewer.audits || viewer.reads.contains(deed.table)) && (table == null || table.equals(deed.table));
        if (random.nextInt(3) == 0) {
            Kind kind = any(List.of(Kind.ADDED, Kind.CHANGED, Kind.DELETED, Kind.ERASED));
            filter = filter.only(kind);
            wanted = wanted.and(deed -> deed.kind == kind);
        }
        if (random.nextInt(3) == 0) {
            String user = any(USERS);
            String through = any(List.of("", "/", app + "/", "app/"));
            filter = filter.by(through + user);
            wanted = wanted.and(deed -> deed.user.equals(user) && (viewer.audits || !through.equals("app/")));
        }
        if (random.nextInt(3) == 0) {
            String digit = Integer.toString(random.nextInt(10));
            filter = filter.where("* contains '" + digit + "'");
            wanted = wanted.and(deed -> viewer.reads.contains(deed.table)
                    && Stream.of(deed.before, deed.after)
                            .anyMatch(value -> value != null
                                    && !erased.contains(value)
                                    && json(value).contains(digit)));
        }
        ActivityQuery query = ActivityQuery.of(table, filter);
        if (table == null
                ? viewer.reads.isEmpty()
                : !viewer.reads.contains(table)
                        && !(viewer.audits && query.where().isEmpty())) {
            assertThrows(ForbiddenException.class, () -> list(viewer, from, to, query));
            return;
        }
        List<String> expected = deeds.subList(from.deeds, to.deeds).stream()
                .filter(wanted)
                .map(deed -> deed.table + deed.key + deed.kind + app + "/" + deed.user + text(viewer, deed, deed.before)
                        + text(viewer, deed, deed.after))
                .toList();
        // A transaction reaches its shards at different times. So the model knows only the order within each record.
        Comparator<String> byRecord = Comparator.comparing(line -> line.substring(0, "ak0".length()));
        assertIterableEquals(
                expected.stream().sorted(byRecord).toList(),
                list(viewer, from, to, query).stream().sorted(byRecord).toList(),
                query + " " + from + " " + to);
    }

    private String text(Viewer viewer, Deed deed, Stored value) {
        if (value == null) {
            return " -";
        }
        boolean hidden = erased.contains(value) || value.tooLong || !viewer.reads.contains(deed.table);
        return " " + value.sequence + erased.contains(value) + (hidden ? "" : json(value));
    }

    private static String text(RecordChange.Value value) {
        return value == null
                ? " -"
                : " " + value.sequence() + (value.erasureSequence() >= 0)
                        + (value.bytes() == null ? "" : new String(value.bytes(), UTF_8));
    }

    /** The rows of all pages, the oldest first. */
    private static Deque<String> list(Viewer viewer, Mark from, Mark to, ActivityQuery query) throws IOException {
        Deque<String> lines = new ArrayDeque<>();
        long time = Long.MAX_VALUE;
        long remaining = -1;
        String cursor = null;
        do {
            ActivityResult result = Task.await(viewer.store.read(ReadPoint.NOW))
                    .activity(new ActivityRequest(from.point, to.point, query, cursor), id -> true);
            ActivityPage page = result.page();
            assertTrue(page.rows().size() <= query.limit());
            assertTrue(cursor == null || (page.examined() > 0 && page.examined() + page.remaining() == remaining));
            for (ActivityPage.Row row : page.rows()) {
                assertTrue(row.event().timestamp() <= time, "the newest comes first");
                assertEquals(
                        viewer.audits ? "app" : null,
                        result.names().get(row.event().author()));
                assertEquals(viewer.audits && row.change().kind() == Kind.ERASED ? "asked for" : null, row.reason());
                time = row.event().timestamp();
                RecordChange change = row.change();
                lines.addFirst(row.table()
                        + new String(change.key(), UTF_8)
                        + change.kind()
                        + row.event().author()
                        + text(change.before())
                        + text(change.after()));
            }
            time = Math.min(time, page.reached());
            remaining = page.remaining();
            cursor = result.cursor();
        } while (cursor != null);
        return lines;
    }
}
