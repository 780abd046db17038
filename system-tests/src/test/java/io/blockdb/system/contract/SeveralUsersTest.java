package io.blockdb.system.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Options;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.WriteBatch;
import io.blockdb.raft.group.MemberConfig.FounderCheck;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.MemberNode;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchNotes;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A search warns exactly if it leaves out an entry of several users or references that may be what it asks for. */
@Tag("gate")
class SeveralUsersTest {
    private static final TableName A = TableName.of("a");
    private static final TableName B = TableName.of("b");
    private static final String APP = "0123456789abcdef";
    private static final String OTHER = "fedcba9876543210";

    @TempDir
    Path directory;

    private Node node;
    private StoreSnapshot now;
    private ReadPoint from;

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    @Test
    void alone() throws IOException {
        node = EmbeddedNode.start(directory, Options.defaults(), "node1", "127.0.0.1:0", 0, true);
        run();
    }

    @Test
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

    private void run() throws IOException {
        node.awaitOpen();
        put(A, "z", "{\"n\":9}", "several users", "T-1 | also T-2 | may include a migration");
        ReadPoint afterwards =
                ReadPoint.NOW.cut(Task.await(node.store().read(ReadPoint.NOW)).cut());
        for (int key = 0; key < 6; key++) {
            put(A, "k" + key, "{\"n\":1,\"m\":1}", "ann", null);
        }
        put(B, "joined", "{}", "ann", "T-3 | also T-4");
        put(B, "cut", "{}", "bob", "T-5 | also others");
        now = Task.await(node.store().read(ReadPoint.NOW));

        DiffQuery a = DiffQuery.of(A);
        for (String ann : List.of("ann", "/ann", APP + "/ann")) {
            check("6 [users]", a.by(ann));
        }
        for (String nobody : List.of("", OTHER, OTHER + "/ann", "/ann#T-3", "/ann#T")) {
            check("0 []", a.by(nobody));
        }
        check("0 [users]", a.by("/ann#T-2"));
        check("0 [users]", a.by("/eve#EXT#@corp"));
        check("0 [users]", a.by("user/eve"));
        check("7 []", a.by(APP));
        check("1 []", a.by("several users"));
        check("0 [users]", a.by("ann").where("n = 9"));
        check("6 []", a.by("ann").where("m = 1"));
        check("0 []", a.by("ann").only(Kind.DELETED));
        check("0 []", a.by("ann").changedField("n"));

        DiffQuery b = DiffQuery.of(B);
        check("1 []", b.by("ann"));
        check("0 [references]", b.by("/ann#T-4"));
        check("0 []", b.by("/ann#T-6"));
        check("0 [references]", b.by("/bob#T-6"));

        ActivityQuery all = ActivityQuery.all();
        assertEquals("1 [references]", log(all.reference("T-2")));
        assertEquals("1 []", log(all.reference("T-5")));
        assertEquals("0 [users]", log(all.by("ann").reference("T-2")));
        assertEquals("1 []", log(all.by("ann").reference("T-4")));
        assertEquals("6 []", log(all.by("ann").keyContains("k")));

        now = asReaderOf(B);
        assertEquals("1 []", log(all.by("/ann")));
        now = asReaderOf(A);
        check("6 [users]", a.by("/ann"));
        from = afterwards;
        check("6 []", a.by("/ann"));

        put(A, "overruled", "{}", "cy", "overrules another user");
        now = Task.await(node.store().read(ReadPoint.NOW));
        check("0 [another]", a.by("bob"));
        check("0 []", a.by("/bob#T-1"));
        check("1 []", a.by("cy"));
    }

    private void put(TableName table, String key, String value, String user, String reference) throws IOException {
        WriteBatch batch = new WriteBatch()
                .author(APP)
                .onBehalfOf(user, reference)
                .put(table, key.getBytes(UTF_8), value.getBytes(UTF_8));
        Task.await(node.store().write(batch, Runnable::run));
    }

    private StoreSnapshot asReaderOf(TableName table) throws IOException {
        String id = node.principals()
                .add("reader-" + table, List.of(Grant.of(Role.READER, table)), "")
                .id();
        String token = node.principals().createToken(id, "", 0, "").text().reveal();
        CallerAuthenticator logins = new CallerAuthenticator(
                ServerConfig.of(Map.of("auth.enabled", "true")), node, InstantSource.system(), InstantSource.system());
        RequestMetadata facts = new RequestMetadata("1", "GET", "/", "127.0.0.1", "Bearer " + token);
        return Task.await(logins.guard(facts, logins.admit(facts, false), Runnable::run)
                .store()
                .read(ReadPoint.NOW));
    }

    /** Expects the same number of results and the same warnings from a list, its totals and the activity. */
    private void check(String expected, DiffQuery query) throws IOException {
        assertEquals(expected, diff(query), query::toString);
        assertEquals(expected, diff(query.totals("")), query::toString);
        assertEquals(expected, log(ActivityQuery.of(query.table(), query)), query::toString);
    }

    private String diff(DiffQuery query) throws IOException {
        Set<String> warnings = new TreeSet<>();
        long found = 0;
        byte[] next = null;
        do {
            DiffResult result = now.diff(from, query.limit(1).after(next));
            found += result.page().changes().size() + result.page().totals().count(Kind.ADDED);
            warnings.addAll(topics(result.notes()));
            assertEquals(List.of(), result.page().totals().gaps());
            next = result.page().next();
        } while (next != null);
        return found + " " + warnings;
    }

    private String log(ActivityQuery query) throws IOException {
        Set<String> warnings = new TreeSet<>();
        long found = 0;
        String cursor = null;
        do {
            ActivityResult result =
                    now.activity(new ActivityRequest(from, ReadPoint.NOW, query.limit(1), cursor), id -> true);
            found += result.page().rows().size();
            warnings.addAll(topics(result.notes()));
            assertEquals(List.of(), result.page().gaps().gaps());
            cursor = result.cursor();
        } while (cursor != null);
        return found + " " + warnings;
    }

    private static List<String> topics(SearchNotes notes) {
        return notes.warnings().stream()
                .map(text -> text.replaceFirst(".*?(?:several|overrules) (\\w+).*", "$1"))
                .toList();
    }
}
