package io.blockdb.system.contract;

import static io.blockdb.system.contract.HistoricalReads.TABLE;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.base.TimeText;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.system.contract.HistoricalReads.Kind;
import io.blockdb.system.contract.HistoricalReads.Read;
import io.blockdb.testing.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Puts every historical read to every interface, in a database that was restored and has a record that has expired. Each
 * read must give exactly the warnings that apply to it.
 */
@Tag("gate")
final class HistoricalReadsTest {
    private static final String EXPIRY = "expired since";
    private static final String BREAK = "restored from a backup";
    private static final String NODE = "node1";

    private interface Interface {
        List<Read> read(HistoricalReads reads) throws Exception;
    }

    @TempDir
    private Path temp;

    private final List<String> wrong = new ArrayList<>();
    private String time;
    private String cut;
    private String keys;

    @Test
    void withOneLedger() throws Exception {
        try (Site site = new Site(temp, 1)) {
            prepare(site, List.of(NODE));
            checkServer(site);
            site.stop();
            check(site, "command line on a directory", reads -> reads.commandLine("-d", site.path(NODE)));
        }
        assertEquals("", String.join("\n", wrong));
    }

    @Test
    @Tag("full")
    void withShardsInACluster() throws Exception {
        try (Site site = new Site(temp, 2)) {
            prepare(site, List.of(NODE, "node2", "node3"));
            checkServer(site);
            check(site, "Python", reads -> reads.driver(Program.PYTHON_FOR_CLIENT, "python/tests/historical_reads.py"));
        }
        assertEquals("", String.join("\n", wrong));
    }

    private void checkServer(Site site) throws Exception {
        check(site, "HTTP", HistoricalReads::http);
        check(site, "gRPC", HistoricalReads::grpc);
        check(site, "Java", HistoricalReads::java);
        check(site, "command line", reads -> reads.commandLine("--url", site.url(NODE)));
        check(site, "JavaScript", reads -> reads.driver(Program.NODE, "js/conformance/historical-reads.js"));

        String url = "--url=" + site.url(NODE);
        assertFalse(site.run(url, "export", "--at", time).out().contains("short"));
        assertTrue(
                site.run(url, "export", "--at", time, "--since-expired").out().contains("short"));
    }

    private void prepare(Site site, List<String> members) throws Exception {
        site.start(List.of("lost"), Map.of("backup.url", site.path("backup")));
        String url = "--url=" + site.url("lost");
        site.eventually(url, "table", "create", TABLE, "--policy", "versioned", "--proved");
        site.run(url, "put", "lasting", "{\"n\":1}", "-t", TABLE);
        site.awaitUpload(List.of("lost"));
        site.stop();
        site.run("-d", site.path("lost"), "key", "save", site.path("saved"));
        site.run("-d", site.path(NODE), "restore", site.path("backup"));
        site.run("-d", site.path(NODE), "key", "load", site.path("saved"));

        site.start(members, Map.of());
        url = "--url=" + site.url(NODE);
        site.eventually(url, "put", "ready", "yes");
        ObjectMapper json = new ObjectMapper();
        JsonNode written =
                json.readTree(site.run(url, "put", "short", "{\"n\":1}", "-t", TABLE, "--ttl", "5s", "-o", "json")
                        .out());
        time = TimeText.of(written.get("timestamp").asLong());
        await(() -> site.get(NODE, "/api/v1/get/short?table=" + TABLE), answer -> answer.contains("NotFound"));
        JsonNode state = json.readTree(site.get(NODE, "/api/v1/scan?at=" + time));
        cut = state.get(state.has("cut") ? "cut" : "height").asText();
        keys = site.eventually(url, "key", "list").out();
    }

    private void check(Site site, String name, Interface tested) throws Exception {
        for (HistoricalReads reads : List.of(
                new HistoricalReads(site, NODE, keys, time, false),
                new HistoricalReads(site, NODE, keys, time, true),
                new HistoricalReads(site, NODE, keys, cut, false),
                new HistoricalReads(site, NODE, keys, "", false))) {
            boolean past = !reads.at().isEmpty();
            // A server cannot tell a cut of the past from one to which a client has pinned the present.
            boolean statesHaveBreaks =
                    name.startsWith("command line") ? past : reads.at().equals(time);
            List<Read> done = tested.read(reads);
            assertEquals(Set.of(Kind.values()), done.stream().map(Read::kind).collect(Collectors.toSet()), name);
            for (Read read : done) {
                String what = "%s, %s, at '%s', since expired: %s"
                        .formatted(name, read.name(), reads.at(), reads.sinceExpired());
                expect(read.kind() == Kind.LACKING && past && !reads.sinceExpired(), EXPIRY, what, read);
                expect(read.kind() == Kind.CHANGES || statesHaveBreaks, BREAK, what, read);
            }
        }
    }

    private void expect(boolean expected, String warning, String what, Read read) {
        if (read.said().contains(warning) != expected) {
            wrong.add(what + (expected ? " lacks '" : " has '") + warning + "': " + read.said());
        }
    }
}
