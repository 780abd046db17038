package io.blockdb.system.backup;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Crosses each protection with each way back. A database has an early state, and gets all protections afterwards. An operator
 * brings it back, remembers nothing, and runs only the commands that are printed. Then every protection still holds.
 */
@Tag("gate")
final class WaysBackTest {
    /** In each table, each of two shards has one of them. */
    private static final List<String> KEYS = List.of("k0", "k1", "k2", "k3", "k4");

    enum Protection {
        HOLD,
        LONGER_PERIOD,
        REVOKED_RIGHT,
        REVOKED_TOKEN,
        RETIRED_KEY,
        STOLEN_KEY,
        ERASURE
    }

    enum Way {
        TO_THE_END,
        TO_THE_PAST,
        COPY,
        SALVAGE,
        CHOOSE,
        LOST_SHARD
    }

    @TempDir
    private Path temp;

    private Site site;

    /** What the operator puts into the printed commands. */
    private final Map<String, String> words = new HashMap<>();

    private Instant early;
    private long earlyUploads;
    private String earlyKeys;
    private String tokenId;

    @ParameterizedTest(name = "{0} with {1} shards")
    @CsvSource({"TO_THE_PAST, 1", "COPY, 1", "SALVAGE, 1"})
    void protectionsSurviveARestore(Way way, int shards) throws Exception {
        writeEarlyState(shards);
        for (Protection protection : Protection.values()) {
            tighten(protection);
        }
        site.run("-d", site.path("a"), "key", "save", site.path("saved-keys"));
        site.stop();

        comeBack(way);

        resumeErasure();
        assertAll(Stream.of(Protection.values()).map(each -> () -> assertTrue(holds(each), each.name())));
        admin("verify");
    }

    @Tag("full")
    @ParameterizedTest(name = "{0} with {1} shards")
    @CsvSource({"TO_THE_END, 1", "TO_THE_PAST, 2", "SALVAGE, 2", "CHOOSE, 2", "LOST_SHARD, 2"})
    void protectionsSurviveTheOtherKindsOfRestore(Way way, int shards) throws Exception {
        protectionsSurviveARestore(way, shards);
    }

    @Test
    void theEarlyStateHasNoProtection() throws Exception {
        writeEarlyState(1);
        assertAll(Stream.of(Protection.values()).map(each -> () -> assertFalse(holds(each), each.name())));
    }

    @Tag("full")
    @ParameterizedTest(name = "{0} shards")
    @CsvSource({"1", "2"})
    void anIntruderWhoHasLockedAllAdminsOutIsUndone(int shards) throws Exception {
        writeEarlyState(shards);
        admin("auth", "add-principal", "intruder", "--role", "admin");
        admin("auth", "remove", "contractor");
        admin("auth", "revoke", "root", "--role", "admin");
        site.run("-d", site.path("a"), "key", "save", site.path("saved-keys"));
        site.stop();

        String advice = restore("a", "continuous", "--at", early.toString());
        String option = find("restore into a new directory with (--\\S+)", advice);
        assertFalse(restore("b", "continuous", "--at", early.toString(), option).contains("no admin"));
        site.follow(advice, "--role admin", Map.of("NAME", "rescue"));
        site.logIn(site.follow(advice, "token create NAME", Map.of("NAME", "rescue")));
        start(advice, "a");
        admin("table", "create", "proof-of-life");
    }

    @AfterEach
    void close() throws IOException {
        site.close();
    }

    // ---- The protections

    private void tighten(Protection protection) {
        switch (protection) {
            case HOLD -> admin("hold", "place", "case-17", "--table", "held", "--reason", "court order");
            case LONGER_PERIOD -> admin("table", "alter", "kept", "--erase-after", "12y");
            case REVOKED_RIGHT -> admin("auth", "revoke", "contractor", "--role", "admin");
            case REVOKED_TOKEN -> admin("auth", "token", "revoke", tokenId);
            case RETIRED_KEY -> admin("key", "rotate");
            case STOLEN_KEY -> admin("key", "list", "--stolen", find("\\+(\\w{8})\\+", earlyKeys));
            case ERASURE ->
                KEYS.forEach(key -> assertEquals(0, erase("people", key).exit()));
        }
    }

    private CliHarness.Result erase(String table, String key) {
        List<String> command = List.of("--url", site.url("a"), "erase", key, "--table", table);
        return site.attempt(with(command, "--revisions", "all", "--reason", "asked", "--wait", "0"));
    }

    private boolean holds(Protection protection) throws IOException {
        return switch (protection) {
            case HOLD ->
                values("held") == KEYS.size()
                        && KEYS.stream()
                                .allMatch(key -> erase("held", key).err().contains("case-17"));
            case LONGER_PERIOD ->
                values("kept") == KEYS.size() && admin("table", "list").out().contains("12y");
            case REVOKED_RIGHT -> !mayRead("contractor");
            case REVOKED_TOKEN -> !mayRead("program");
            case RETIRED_KEY -> signsWithANewKey();
            case STOLEN_KEY -> admin("key", "list").out().contains(" stolen");
            case ERASURE -> values("people") == 0;
        };
    }

    private long values(String table) {
        return admin("scan", "--table", table)
                .out()
                .lines()
                .filter(line -> line.contains("secret"))
                .count();
    }

    private boolean mayRead(String principal) {
        return site.attempt("--url", site.url("a"), "--token-file", site.path(principal + ".token"), "scan")
                        .exit()
                == 0;
    }

    private boolean signsWithANewKey() throws IOException {
        admin("put", "new", "1");
        String receipt = site.save("receipt", site.eventually("--url", site.url("a"), "receipt", "new"));
        site.run("check", receipt, "--key", site.save("list", admin("key", "list")));
        return site.attempt("check", receipt, "--key", site.path("early.vkey")).exit() != 0;
    }

    // ---- The ways back

    private void comeBack(Way way) throws Exception {
        switch (way) {
            case TO_THE_END -> start(restore("a", "continuous"), "a");
            case TO_THE_PAST -> start(restore("a", "continuous", "--at", early.toString()), "a");
            case COPY -> {
                Directories.delete(temp.resolve("a"));
                String advice = site.run("-d", site.path("a"), "restore", site.path("copies/early"))
                        .err();
                String refusal = assertThrows(ExecutionException.class, () -> start(advice, "a"))
                        .getMessage();
                Directories.delete(temp.resolve("a"));
                start(obey(site.follow(refusal, "restore [^']*", words).err()), "a");
            }
            case SALVAGE -> {
                Files.delete(uploads().get((int) earlyUploads));
                start(restore("a", "continuous", "--salvage"), "a");
            }
            case CHOOSE -> chooseTheEarlyHistory();
            case LOST_SHARD -> {
                LostShardTest.loseShard(temp.resolve("a"));
                site.run("-d", site.path("a"), "cluster", "recover", "--yes");
                start(restore("b", "continuous"), "a", "b");
            }
        }
    }

    /** The winner is a member whose disk was reset to the early state. */
    private void chooseTheEarlyHistory() throws Exception {
        Files.move(temp.resolve("a"), temp.resolve("loser"));
        Files.move(temp.resolve("early-disk"), temp.resolve("a"));
        site.run("-d", site.path("a"), "cluster", "choose", "--this", "--yes");
        String advice = site.run("-d", site.path("loser"), "cluster", "choose", "--other", "--yes")
                .err();
        String commands = site.attempt(Site.advised(advice, "compare WINNER", Map.of("WINNER", site.path("a"))))
                .err();
        start(advice, "a");
        commands.lines()
                .filter(line -> line.contains("give up this history"))
                .forEach(line -> site.follow(line, "", words));
    }

    /** Replaces a member's directory, and returns the advice. */
    private String restore(String member, String backup, String... options) throws IOException {
        if (Files.exists(temp.resolve(member))) {
            Directories.delete(temp.resolve(member));
        }
        return obey(site.run(with(List.of("-d", site.path(member), "restore", site.path(backup)), options))
                .err());
    }

    /** Does what a restore asks for before the start. */
    private String obey(String advice) throws IOException {
        if (advice.contains("read-only")) {
            Files.delete(Path.of(find("which forks the ledger, delete (.*PAST)", advice)));
        }
        site.follow(advice, "key load FOLDER", words);
        return advice;
    }

    private void start(String advice, String... members) throws Exception {
        assertEquals(advice.contains("another backup.url"), advice.contains("gets no more erasures"), advice);
        site.start(List.of(members), settings(advice.contains("another backup.url") ? "second" : "continuous", true));
    }

    /** The table without a protection shows that retention waits, and then does erase. */
    private void resumeErasure() {
        String health = await(() -> site.get("a", "/health"), text -> text.contains("erase --resume"));
        assertTrue(values("control") > 0); // A shard that has survived need not wait.
        admin(with(List.of(Site.advised(health, "erase --resume", words)), "--yes"));
        await("the background erasure", () -> values("control") == 0);
    }

    // ---- The past

    /** Leaves the early state in a copy, on a disk and in the continuous backup, and one upload after it. */
    private void writeEarlyState(int shards) throws Exception {
        site = new Site(temp, shards);
        site.run("-d", site.path("a"), "auth", "add-principal", "root", "--role", "admin");
        site.logIn(site.run("-d", site.path("a"), "auth", "token", "create", "root"));
        site.start(
                List.of("a"),
                Map.of(
                        "auth.enabled",
                        "true",
                        "database.background_erasure",
                        "false",
                        "database.backup_dir",
                        site.path("copies")));
        words.putAll(Map.of(
                "URL",
                site.url("a"),
                "URL_OF_node1",
                site.url("a"),
                "DIR",
                site.path("a"),
                "FOLDER",
                site.path("saved-keys")));
        for (String table : List.of("held", "kept", "control", "people")) {
            admin("table", "create", table, "--erasable", "--erase-after", table.equals("people") ? "10y" : "1s");
            KEYS.forEach(key -> admin("put", key, "secret", "--table", table));
        }
        Instant due = Instant.now().plusSeconds(1);
        site.save("program.token", addPrincipal("program", "reader"));
        tokenId = find(
                "\"token_id\":\"(\\w+)\".*program",
                admin("auth", "token", "list").out());
        site.save("contractor.token", addPrincipal("contractor", "admin"));
        earlyKeys = Files.readString(Path.of(site.save("early.vkey", admin("key"))));
        admin("backup", "early");
        site.stop();
        Directories.copy(temp.resolve("a"), temp.resolve("early-disk"));

        site.start(List.of("a"), settings("continuous", false));
        site.eventually("backup", "verify", site.path("continuous"));
        early = site.awaitUpload(List.of("a"));
        earlyUploads = uploads().size();
        admin("put", "damage", "1");
        site.awaitUpload(List.of("a"));
        await("the values are due", () -> Instant.now().isAfter(due));
    }

    private CliHarness.Result addPrincipal(String name, String role) {
        admin("auth", "add-principal", name, "--role", role);
        return admin("auth", "token", "create", name);
    }

    /** The original erases nothing by age, so that a second can stand for years. */
    private Map<String, String> settings(String backup, boolean erases) {
        return Map.of(
                "auth.enabled",
                "true",
                "backup.url",
                site.path(backup),
                "database.background_erasure",
                Boolean.toString(erases));
    }

    private List<Path> uploads() throws IOException {
        try (Stream<Path> files = Files.walk(temp.resolve("continuous/steps"))) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private CliHarness.Result admin(String... command) {
        return site.run(with(List.of("--url", site.url("a")), command));
    }

    private static String[] with(List<String> first, String... rest) {
        return Stream.concat(first.stream(), Stream.of(rest)).toArray(String[]::new);
    }

    private static String find(String pattern, String text) {
        Matcher found = Pattern.compile(pattern).matcher(text);
        assertTrue(found.find(), () -> pattern + " in: " + text);
        return found.group(1);
    }
}
