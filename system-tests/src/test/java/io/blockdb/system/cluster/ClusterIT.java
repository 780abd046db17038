package io.blockdb.system.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.Launched;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of packaged servers keeps what it acknowledged when its leader is killed. */
@Timeout(300)
final class ClusterIT {
    private static final Pattern SEQUENCE = Pattern.compile("\"sequence_number\": ?(\\d+)");
    private static final int WRITES = 20;
    private static final String FIRST_SECRET = "secret-of-ada-7f3a91";
    private static final String SECOND_SECRET = "secret-of-bob-c25e08";

    @TempDir
    private Path temp;

    private final List<String> acknowledged = new ArrayList<>();

    @Test
    @Tag("full")
    void acknowledgedWritesSurviveTheLeader() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(3, temp);
        try {
            for (ClusterMember member : members) {
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
            }
            write(members, "before");
            check(members);
            checkPaths(members);

            ClusterMember leader = ClusterMember.leader(members);
            leader.kill();
            List<ClusterMember> left =
                    members.stream().filter(member -> member != leader).toList();
            write(left, "after");
            check(left);

            leader.start(members);
            leader.awaitServing();
            check(List.of(leader));
            for (ClusterMember member : members) {
                member.stop();
            }
        } finally {
            members.forEach(ClusterMember::close);
        }
        for (ClusterMember member : members) {
            Launched.Outcome verified = Launched.cli("-d", member.directory().toString(), "verify");
            assertEquals(0, verified.exit(), () -> member.id() + ": " + verified);
        }
    }

    private void write(List<ClusterMember> members, String prefix) {
        for (ClusterMember member : members) {
            try (BlockDbClient client = member.client()) {
                for (int i = 0; i < WRITES; i++) {
                    String key = prefix + "-" + member.id() + "-" + i;
                    client.put(Key.of(key), "value of " + key);
                    acknowledged.add(key);
                }
            }
        }
    }

    /** Tables are paths on each member. What one member has written, the others read at once. */
    private static void checkPaths(List<ClusterMember> members) throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        for (ClusterMember writer : members) {
            URI path = URI.create(writer.url() + "/cities/key/" + writer.id());
            HttpRequest put = HttpRequest.newBuilder(path)
                    .header("Content-Type", "application/json")
                    .PUT(HttpRequest.BodyPublishers.ofString("{\"value\": \"Basel\"}"))
                    .build();
            assertEquals(
                    200, http.send(put, HttpResponse.BodyHandlers.ofString()).statusCode());
            for (ClusterMember reader : members) {
                HttpRequest get = HttpRequest.newBuilder(URI.create(reader.url() + "/cities/key/" + writer.id()))
                        .build();
                assertEquals(
                        "{\"value\":\"Basel\"}",
                        http.send(get, HttpResponse.BodyHandlers.ofString()).body());
            }
        }
    }

    /** Each member has every write at once, whichever member accepted it. */
    private void check(List<ClusterMember> members) {
        for (ClusterMember member : members) {
            try (BlockDbClient client = member.client()) {
                for (String key : acknowledged) {
                    assertEquals(
                            "value of " + key,
                            client.get(Key.of(key)).orElseThrow().text(),
                            () -> key + " on " + member.id());
                }
            }
        }
    }

    /** An operator can prove an erasure: the value is in no file of any member, also of one that was away. */
    @Test
    @Tag("soak")
    void anErasedValueIsInNoFileOfAnyMember() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(3, temp);
        try {
            for (ClusterMember member : members) {
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
            }
            String url = members.get(0).url();
            run(url, "table", "create", "people", "--erasable");
            run(url, "put", "ada", FIRST_SECRET, "-t", "people");
            run(url, "put", "bob", SECOND_SECRET, "-t", "people");
            assertFalse(holding(members, FIRST_SECRET).isEmpty());

            assertTrue(erase(url, "ada").contains("\"erased_everywhere\":true"));
            assertEquals(List.of(), holding(members, FIRST_SECRET));

            ClusterMember away = members.get(2);
            away.stop();
            String partly = erase(url, "bob");
            assertTrue(partly.contains("\"erased_everywhere\":false"), partly);
            assertTrue(partly.contains("{\"id\":\"node3\",\"reachable\":false"), partly);
            assertEquals(List.of(), holding(members.subList(0, 2), SECOND_SECRET));
            assertFalse(holding(List.of(away), SECOND_SECRET).isEmpty());

            away.start(members);
            away.awaitServing();
            String whole = erase(url, "bob");
            assertTrue(whole.contains("\"erased_everywhere\":true"), whole);
            assertEquals(List.of(), holding(members, SECOND_SECRET));

            // The purged logs still make a cluster.
            for (ClusterMember member : members) {
                member.stop();
            }
            for (ClusterMember member : members) {
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
            }
            write(members, "after the erasures");
            check(members);
        } finally {
            members.forEach(ClusterMember::close);
        }
    }

    private static String run(String url, String... command) throws Exception {
        List<String> words = new ArrayList<>(List.of("--url", url));
        words.addAll(List.of(command));
        Launched.Outcome outcome = Launched.cli(words.toArray(String[]::new));
        assertEquals(0, outcome.exit(), outcome::toString);
        return outcome.out();
    }

    /** Erases the newest value of a key, or asks again how far that is. */
    private static String erase(String url, String key) throws Exception {
        Matcher sequence = SEQUENCE.matcher(run(url, "history", key, "-t", "people", "--output", "json"));
        assertTrue(sequence.find());
        return run(
                url,
                "erase",
                key,
                "-t",
                "people",
                "--sequence",
                sequence.group(1),
                "--reason",
                "asked for",
                "--wait",
                "60",
                "--output",
                "json");
    }

    /** The files in the directories of members that contain a text. */
    private static List<Path> holding(List<ClusterMember> members, String text) throws IOException {
        List<Path> holding = new ArrayList<>();
        for (ClusterMember member : members) {
            try (Stream<Path> files = Files.walk(member.directory())) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (contains(file, text)) {
                        holding.add(file);
                    }
                }
            }
        }
        return holding;
    }

    private static boolean contains(Path file, String text) throws IOException {
        try {
            return new String(Files.readAllBytes(file), ISO_8859_1).contains(text);
        } catch (NoSuchFileException deletedMeanwhile) {
            return false;
        }
    }

    /** A single server must not load the classes of the cluster. */
    @Test
    @Tag("full")
    void withoutPeersNoClassOfRaftIsLoaded() throws Exception {
        Path classes = temp.resolve("classes");
        ProcessBuilder builder = Launched.prepare(
                Path.of(Launched.CLI).resolveSibling("blockdb-server").toString(),
                "--port",
                "0",
                "--data-dir",
                temp.resolve("alone").toString());
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx256m -Xlog:class+load:file=" + classes);
        // The JVM loads all classes of an AOT cache, whether or not the program uses them.
        builder.environment().put("BLOCKDB_CDS", "off");
        Process process = builder.start();
        try (var out = process.inputReader()) {
            assertTrue(out.lines().anyMatch(line -> line.startsWith("BlockDB server listening on ")));
            process.toHandle().destroy();
            process.onExit().join();
        } finally {
            process.destroyForcibly();
        }
        try (Stream<String> lines = Files.lines(classes)) {
            List<String> loaded = lines.filter(line -> line.contains("io.blockdb.server.node.EmbeddedNode ")
                            || line.contains("org.apache.ratis.")
                            || line.contains("io.blockdb.raft."))
                    .toList();
            assertEquals(1, loaded.size(), loaded::toString);
        }
    }
}
