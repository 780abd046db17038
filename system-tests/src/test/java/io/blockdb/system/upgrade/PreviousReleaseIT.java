package io.blockdb.system.upgrade;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Commit;
import io.blockdb.client.Key;
import io.blockdb.client.RefusedException;
import io.blockdb.client.Scan;
import io.blockdb.client.Table;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Erasure;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Checkpoint;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PreviousRelease;
import io.blockdb.testing.Cable;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** This build takes over the data and the running cluster of the previous release. */
@Tag("previous-release")
@Timeout(600)
final class PreviousReleaseIT {
    private static final Path CURRENT = Path.of(Launched.CLI).getParent().getParent();
    private static final String ERASED = "the-erased-address";

    /** Enough small values for the index to train a dictionary. */
    private static final int EVENTS = 10_000;

    private static final String PAST = """
            table create people --policy versioned --erasable --erase-after 90d
            table alter people --erase-after 10y --proved
            table create invoices --require "total > 0"
            index create people by_city --field city
            index create invoices by_number --field number --unique
            put ada '{"city":"Basel"}' --table people --on-behalf-of ann
            put ada '{"city":"Bern"}' --table people
            put bob '{"city":"%s"}' --table people
            put eve '{"city":"Chur"}' --table people
            delete eve --table people
            put i1 '{"number":1,"total":120}' --table invoices
            hold place case-17 --table people --prefix ada --reason "court order"
            """.formatted(ERASED);

    /** Commands whose answers show the whole past. */
    private static final String QUESTIONS = """
            log --output csv
            history ada --table people --output csv
            scan --table people --output csv
            find people --where 'city = "Bern"' --output csv
            scan --table _tables --output csv
            history people --table _retention --output csv
            scan --table _indexes --output csv
            hold list --output csv
            erase --list --output csv
            """;

    private static Path previous;

    @TempDir
    private Path temp;

    private final Map<String, String> acknowledged = new TreeMap<>();

    @BeforeAll
    static void findThePreviousRelease() throws IOException {
        previous = Path.of(System.getProperty("blockdb.previous", ""));
        assertTrue(
                previous.isAbsolute()
                        && Files.isExecutable(previous.resolve("bin/blockdb-server"))
                        && !Files.isSameFile(previous, CURRENT),
                "Unpack or build the previous release, and give the absolute path of the folder with its bin/ as"
                        + " -Dblockdb.previous=DISTRIBUTION. .ci/release does both. The property is now '" + previous
                        + "'");
    }

    /** Runs a script in the test's folder, with the command line of a release as {@code cli}. Each command must succeed. */
    private String run(Path release, String script) throws Exception {
        ProcessBuilder builder = Launched.prepare("/bin/sh", "-exc", "cli() { \"$CLI\" \"$@\"; }\n" + script)
                .directory(temp.toFile());
        builder.environment().put("CLI", release.resolve("bin/blockdb-cli").toString());
        builder.environment().put("HOME", temp.toString());
        Launched.Outcome outcome = Launched.run(builder);
        assertEquals(0, outcome.exit(), outcome::toString);
        return outcome.out();
    }

    /** Runs commands in one process. */
    private String session(Path release, String where, String commands) throws Exception {
        return run(release, "cli " + where + " interactive --bail <<'END'\n" + commands + "\nEND");
    }

    /** Runs a command of this build in this process. A word that begins with {@code ./} is in the test's folder. */
    private CliHarness.Result here(int exit, String command) {
        CliHarness.Result result = new CliHarness(temp.resolve("data"))
                .set("HOME", temp.toString())
                .run(Stream.of(command.split(" "))
                        .map(word -> word.startsWith("./") ? temp.resolve(word).toString() : word)
                        .toArray(String[]::new));
        assertEquals(exit, result.exit(), () -> command + ": " + result.out() + result.err());
        return result;
    }

    @Test
    void opensVerifiesAndRestoresItsDatabase() throws Exception {
        // The small memtable leaves index files of that release.
        session(
                previous,
                "-d data --memtable-size 4KB",
                PAST
                        + IntStream.range(0, 100)
                                .mapToObj(i -> "put key-" + i + " " + "v".repeat(10 * i + 1))
                                .collect(Collectors.joining("\n")));
        run(previous, "cli " + erasure("-d ./data", "bob"));
        run(previous, """
                cli -d data receipt ada --table people > first.json
                cli -d data key > first.vkey
                cli -d data key rotate
                cli -d data put after rotation
                cli -d data receipt after > second.json
                cli -d data evidence --table people --output people.html --yes
                cli -d data key > all.vkey
                cli -d data checkpoint > old.note
                cli -d data backup copy --copy --with-keys
                """);
        String past = session(previous, "-d data", QUESTIONS);
        Stream.of("Basel", "Chur", "request-17", "court order", "rotation")
                .forEach(text -> assertTrue(past.contains(text), past));
        backUpContinuously();

        here(0, "check ./first.json --key ./first.vkey");
        here(0, "check ./second.json --key ./all.vkey");
        here(0, "check ./people.html --key ./all.vkey");
        here(0, "-d ./from-copy restore ./copy");
        here(0, "-d ./from-continuous restore ./continuous --key ./all.vkey");
        Directories.delete(temp.resolve("from-continuous/keys"));
        Directories.copy(temp.resolve("data/keys"), temp.resolve("from-continuous/keys"));
        for (String directory : List.of("data", "from-copy", "from-continuous")) {
            String in = "-d ./" + directory;
            here(0, in + " verify --checkpoint ./old.note");
            assertEquals(past, session(CURRENT, in, QUESTIONS), directory);
            assertEquals(List.of(), Directories.filesWith(temp.resolve(directory), ERASED));
            assertRefused("case-17", erasure(in, "ada"));
            assertRefused("by_number", in + " put i2 {\"number\":1,\"total\":5} --table invoices");
            assertRefused("total > 0", in + " put i2 {\"number\":2,\"total\":0} --table invoices");
            here(0, in + " put zoe {} --table people");
            Files.writeString(
                    temp.resolve("new.json"),
                    here(0, in + " receipt zoe --table people").out());
            run(previous, "cli check new.json --key all.vkey");
            here(0, in + " verify --checkpoint ./old.note");
        }
    }

    @Test
    void thePreviousReleaseReadsOrCleanlyRejectsItsDatabaseAfterCompression() throws Exception {
        session(
                previous,
                "-d data",
                PAST
                        + IntStream.range(0, 200)
                                .mapToObj(i -> "put key-" + i + " value-" + i)
                                .collect(Collectors.joining("\n")));
        run(previous, "cli -d data backup copy");
        // A newer database would pack by itself.
        Packing packing = PreviousRelease.IS_BEFORE_0_5 ? Packing.AUTO : Packing.OFF;
        try (BlockDb db = BlockDb.open(
                temp.resolve("data"), Options.defaults().withSegmentSize(4096).withPacking(packing))) {
            for (int i = 0; db.stats().ledgerSegments() < 3; i++) {
                db.put(("later-" + i).getBytes(UTF_8), new byte[100]);
            }
        }
        String questions = QUESTIONS + "receipt ada --table people\nreceipt key-7";
        String answers = session(previous, "-d data", questions);
        Path first = temp.resolve("data/ledger/0000000001.seg");
        long size = Files.size(first);

        here(0, "-d ./data pack");
        assertTrue(Files.size(first) < size);
        assertEquals(answers, session(CURRENT, "-d data", questions));
        here(0, "-d ./data backup ./copy");
        here(0, "-d ./from-copy restore ./copy");
        for (String command : List.of(
                "-d data put a b", "-d data verify --repair", "-d from-copy get key-7", "-d old restore copy")) {
            if (PreviousRelease.IS_BEFORE_0_5) {
                String message = run(previous, "! cli " + command + " 2>&1");
                assertTrue(message.contains("version"), message);
            } else {
                run(previous, "cli " + command);
            }
        }
        here(0, "-d ./data verify");
    }

    @Test
    void warnsExactlyIfItCanNoLongerOpenItsDatabase() throws Exception {
        session(previous, "-d data", PAST);
        run(previous, "cli -d data backup copy --with-keys");
        here(0, "-d ./restored restore ./copy");
        Map<String, String> scripts = Map.of(
                "data", "cli -d data evidence -t people --from 2020-01-01 --yes --output people.html 2>&1",
                "restored", "echo put a b | cli -d restored interactive --bail 2>&1");
        for (Map.Entry<String, String> script : scripts.entrySet()) {
            String said = run(CURRENT, script.getValue());
            assertEquals(PreviousRelease.IS_BEFORE_0_5, said.contains("can no longer open it"), said);
            run(
                    previous,
                    (PreviousRelease.IS_BEFORE_0_5 ? "! " : "") + "cli -d " + script.getKey() + " get ada -t people");
        }
    }

    @Test
    void rebuildsAnIndexThatThisBuildHasConverted() throws Exception {
        session(previous, "-d data --memtable-size 4KB", PAST);
        run(previous, "cli -d data backup copy --with-keys");
        String warned = here(0, "-d ./data --memtable-size 4KB put a b").err();
        assertTrue(warned.contains("must rebuild the index"), warned);
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults().withMemtableSizeLimit(2 << 20))) {
            WriteBatch batch = new WriteBatch();
            IntStream.range(0, EVENTS)
                    .forEach(i -> batch.put(TableName.DEFAULT, eventKey(i).getBytes(UTF_8), event(i).getBytes(UTF_8)));
            db.write(batch);
        }
        here(0, "-d ./data backup ./copy");
        String questions = "get " + eventKey(7) + "\nscan --count\nfind people --where 'city = \"Bern\"' --output csv";
        String answers = session(CURRENT, "-d data", questions);
        assertTrue(answers.contains(event(7)), answers);
        Directories.copy(temp.resolve("data"), temp.resolve("repaired"));

        assertTrue(run(previous, "cli -d data get " + eventKey(7)).contains(event(7)));
        String refusal = run(previous, "! cli -d data verify 2>&1");
        assertTrue(refusal.contains("format version 3 is too new") && !refusal.contains(".sst"), refusal);
        assertEquals(3, manifestVersion(temp.resolve("data")));

        run(previous, "cli -d restored restore copy; cli -d repaired verify --repair");
        for (String directory : List.of("data", "restored", "repaired")) {
            assertEquals(answers, session(previous, "-d " + directory, questions), directory);
            run(previous, "cli -d %1$s put c d; cli -d %1$s verify".formatted(directory));
        }

        here(0, "-d ./data --memtable-size 4KB put e f");
        assertEquals(3, manifestVersion(temp.resolve("data")));
        here(0, "-d ./data backup ./copy");
        here(0, "-d ./data verify");
        here(0, "-d ./copy verify");
    }

    /** Only ledger blocks travel between members, and each member builds its own index. */
    @Test
    void itsMemberJoinsAClusterWhoseIndexesHaveTheNewFormat() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(3, temp);
        List<ClusterMember> founders = members.subList(0, 2);
        ClusterMember old = members.get(2);
        try {
            old.install(previous);
            for (ClusterMember member : members) {
                member.variables().put("BLOCKDB_CLUSTER_ELECTION_TIMEOUT", "3000");
                member.variables().put("BLOCKDB_MEMTABLE_SIZE", "1MB");
            }
            for (ClusterMember member : founders) {
                member.start(founders);
            }
            for (ClusterMember member : founders) {
                member.awaitServing();
            }
            writeEvents(founders.get(0), 0);
            old.join(founders.get(0));
            old.awaitServing();
            writeEvents(old, EVENTS);
            for (ClusterMember member : members) {
                try (BlockDbClient client = member.client()) {
                    for (int i = 0; i < 2 * EVENTS; i += 997) {
                        assertEquals(
                                event(i),
                                client.get(Key.of("default", eventKey(i)))
                                        .orElseThrow()
                                        .text());
                    }
                }
            }
            Together.close(
                    members.stream().<AutoCloseable>map(member -> member::stop).toList());
            for (ClusterMember member : founders) {
                assertEquals(3, manifestVersion(member.directory()));
                here(0, "-d ./" + member.id() + " verify");
            }
            run(previous, "cli -d " + old.id() + " verify");
        } finally {
            members.forEach(ClusterMember::close);
        }
    }

    private static void writeEvents(ClusterMember member, int first) {
        try (BlockDbClient client = member.client()) {
            for (int from = first; from < first + EVENTS; from += 1_000) {
                Batch batch = new Batch();
                IntStream.range(from, from + 1_000).forEach(i -> batch.put(Key.of("default", eventKey(i)), event(i)));
                client.write(batch);
            }
        }
    }

    private static String eventKey(int number) {
        return UUID.nameUUIDFromBytes(Integer.toString(number).getBytes(UTF_8)).toString();
    }

    private static String event(int number) {
        return "{\"action\":\"invoice.updated\",\"invoice\":" + number * 7919 + ",\"status\":\"approved\",\"amount\":"
                + number + "}";
    }

    private static int manifestVersion(Path directory) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(directory.resolve("index/MANIFEST")))
                .getInt(8);
    }

    /** The command that erases the newest value of a person. */
    private String erasure(String where, String key) throws IOException {
        Object sequence = JsonTree.parse(here(0, where + " get " + key + " --table people --output json")
                        .outBytes())
                .get("sequence_number");
        return where + " erase " + key + " --table people --reason request-17 --sequence " + sequence;
    }

    private void assertRefused(String reason, String command) {
        String message = here(1, command).err();
        assertTrue(message.contains(reason), message);
    }

    private void backUpContinuously() throws Exception {
        try (ClusterMember server = ClusterMember.prepare(1, temp).get(0)) {
            Directories.copy(temp.resolve("data"), server.directory());
            server.install(previous);
            server.launch("--backup-url", temp.resolve("continuous").toString());
            server.awaitServing();
            run(previous, "for try in $(seq 100); do cli backup verify continuous && exit; sleep 1; done; false");
            server.stop();
        }
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 3})
    void upgradesItsClusterOneMemberAtATime(int shards) throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(3, temp);
        try {
            for (ClusterMember member : members) {
                member.install(previous);
                member.variables().put("BLOCKDB_CLUSTER_SHARDS", Integer.toString(shards));
                // Few commands of the test are repeated, so a busy machine must not cause elections.
                member.variables().put("BLOCKDB_CLUSTER_ELECTION_TIMEOUT", "3000");
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
            }
            String first = "--url " + members.get(0).url();
            write(members);
            session(previous, first, PAST.replace(" --unique", shards == 1 ? " --unique" : ""));
            run(previous, "cli " + erasure(first, "bob"));
            run(previous, "cli %1$s receipt ada --table people > old.json; cli %1$s key > all.vkey".formatted(first));

            assertTrue(here(0, first + " evidence -t people --from 2020-01-01 --yes --output ./old.html")
                    .out()
                    .contains(
                            PreviousRelease.IS_0_3
                                    ? "says nothing about changes of other records"
                                    : PreviousRelease.IS_BEFORE_0_5 ? "does not tell of breaks" : "without a break"));
            run(previous, "cli check old.html --key all.vkey");
            for (ClusterMember member : members) {
                upgradeDuringWrites(member, members);
                write(members);
                run(
                        CURRENT,
                        "cli --url " + member.url()
                                + " table create people --policy versioned --erasable --erase-after 90d");
                checkEachHasEverything(members, shards);
                answerAQuestion(member, !PreviousRelease.IS_0_3 || members.indexOf(member) > 0);
                eraseAndTakeAJob(member, members);
            }

            here(0, "check ./old.json --key ./all.vkey");
            Files.writeString(
                    temp.resolve("new.json"),
                    here(0, first + " receipt ada --table people").out());
            run(previous, "cli check new.json --key all.vkey");
            stopAndCompareLedgers(members);
        } finally {
            members.forEach(ClusterMember::close);
        }
    }

    /** An upgraded leader merges the proposals of all members, except those of 0.3.0. */
    @Test
    void itsMemberAppliesMergedProposals() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(3, temp);
        ClusterMember old = members.get(2);
        List<BlockDbClient> clients = new ArrayList<>();
        try {
            old.install(previous);
            for (ClusterMember member : members) {
                member.variables().put("BLOCKDB_CLUSTER_ELECTION_TIMEOUT", "3000");
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
                clients.add(member.client());
            }
            while (ClusterMember.leader(members).equals(old)) {
                old.stop();
                old.start(members);
                old.awaitServing();
            }
            Map<Long, Set<Integer>> proposers = new TreeMap<>();
            Set<Integer> merged = PreviousRelease.IS_0_3 ? Set.of(0, 1) : Set.of(0, 2);
            while (proposers.values().stream()
                            .filter(block -> block.containsAll(merged))
                            .count()
                    < 10) {
                List<CompletableFuture<Commit>> puts = new ArrayList<>();
                for (int i = 0; i < 24; i++) {
                    puts.add(clients.get(i % 3).putAsync(Key.of("orders", proposers.size() + "-" + i), new byte[1]));
                }
                for (int i = 0; i < puts.size(); i++) {
                    proposers
                            .computeIfAbsent(puts.get(i).join().height(), height -> new TreeSet<>())
                            .add(i % 3);
                }
            }

            if (PreviousRelease.IS_0_3) {
                assertTrue(proposers.values().stream().noneMatch(block -> block.contains(2) && block.size() > 1));
            }
            // A repeated put answers with the block of the first one, as that member has it.
            Key last = Key.of("orders", "last");
            assertEquals(
                    clients.get(0).put(last, "v").blockHash(),
                    clients.get(2).put(last, "v").blockHash());
        } finally {
            clients.forEach(BlockDbClient::close);
            members.forEach(ClusterMember::close);
        }
    }

    /** Members of 0.3.0 sign no count, and that release calls the file too new. */
    private void answerAQuestion(ClusterMember upgraded, boolean majority) throws Exception {
        String ask = "--url " + upgraded.url() + " evidence -t people --from 2020-01-01";
        here(0, ask + " --output ./newest.html");
        here(0, "check ./newest.html --key ./all.vkey --require genuine,complete");
        here(0, ask + " --format 3 --output ./answer.html");
        String checked =
                here(0, "check ./answer.html --key ./all.vkey --threshold 2").out();
        assertTrue(checked.contains(majority ? "Complete       proved" : "the server has chosen the records"), checked);
        String said = run(previous, "cli check answer.html --key all.vkey 2>&1 || echo exit $?");
        if (PreviousRelease.IS_0_3) {
            assertTrue(said.contains("version 3") && said.contains("exit 3") && !said.contains("forged"), said);
        } else {
            String proved = PreviousRelease.IS_BEFORE_0_5 ? "All 5 writes: proved" : "Complete       proved";
            assertTrue(said.contains(proved) && !said.contains("exit "), said);
        }
    }

    /** The removed server has not heard of its removal. The new one has entered the group, and the leader does not reach it. */
    @ParameterizedTest(name = "under an upgraded leader: {0}")
    @ValueSource(booleans = {false, true})
    void finishesAJoinAndARemovalThatItHasBegun(boolean leaderFirst) throws Exception {
        List<ClusterMember> all = ClusterMember.prepare(4, temp);
        List<ClusterMember> founders = all.subList(0, 3);
        List<ClusterMember> staying = all.subList(0, 2);
        ClusterMember removed = all.get(2);
        ClusterMember joining = all.get(3);
        List<Cable> cables = new ArrayList<>();
        try {
            all.forEach(member -> member.install(previous));
            all.forEach(member -> member.variables().put("BLOCKDB_CLUSTER_ELECTION_TIMEOUT", "3000"));
            for (ClusterMember member : founders) {
                cables.add(new Cable(member.raftPort()));
                member.startBehind(Cable.HOST, founders, 1);
            }
            for (ClusterMember member : founders) {
                member.awaitServing();
            }
            write(founders);
            removed.stop();
            here(0, "--url " + all.get(0).url() + " cluster remove " + removed.id());
            joining.startBehind(Cable.HOST, founders, 1);
            await(
                    "the new server has entered",
                    () -> Files.exists(joining.directory().resolve("raft/ENTERING")));

            for (ClusterMember member : leaderFirst ? staying : List.<ClusterMember>of()) {
                restartUpgraded(member, founders);
                member.awaitServing();
            }
            restartUpgraded(joining, founders);
            restartUpgraded(removed, founders);
            await(joining::status, status -> "joining".equals(status.get("phase")));
            cables.add(new Cable(joining.raftPort()));
            joining.awaitServing();
            await(removed::status, status -> status.toString().contains("'cluster add' takes it back"));
            assertEquals("removed", removed.status().get("phase"));

            write(List.of(joining));
            assertEquals(3, ((List<?>) joining.status().get("nodes")).size());
            try (BlockDbClient client = joining.client()) {
                acknowledged.forEach((key, value) -> assertEquals(
                        value, client.get(Key.of("orders", key)).orElseThrow().text()));
            }
        } finally {
            all.forEach(ClusterMember::close);
            Together.close(cables);
        }
    }

    private static void restartUpgraded(ClusterMember member, List<ClusterMember> founders) throws IOException {
        member.kill();
        member.install(CURRENT);
        member.startBehind(Cable.HOST, founders, 1);
    }

    private void upgradeDuringWrites(ClusterMember member, List<ClusterMember> all) throws Exception {
        FutureTask<Void> upgrade = new FutureTask<>(() -> {
            member.stop();
            member.install(CURRENT);
            member.start(all);
            member.awaitServing();
            return null;
        });
        Thread upgrading = new Thread(upgrade, "upgrade of " + member.id());
        upgrading.start();
        try {
            do {
                write(all.stream().filter(other -> !other.equals(member)).toList());
                upgrading.join(200);
            } while (upgrading.isAlive());
        } finally {
            upgrading.join();
        }
        upgrade.get();
    }

    /** Does through each member what an application does at its start. With shards, most of the batches span several. */
    private void write(List<ClusterMember> members) {
        for (ClusterMember member : members) {
            try (BlockDbClient client = member.client()) {
                client.createTable(new Table("orders", Table.Policy.WRITE_ONCE, true));
                List<String> keys = IntStream.range(0, 3)
                        .mapToObj(i -> "order-" + (acknowledged.size() + i))
                        .toList();
                Batch batch = new Batch();
                keys.forEach(key -> batch.put(Key.of("orders", key), "value of " + key));
                client.write(batch);
                keys.forEach(key -> acknowledged.put(key, "value of " + key));
            }
        }
    }

    /** A record's revisions can be erased through each member that is newer than 0.3.0. An old queue works once all are. */
    private void eraseAndTakeAJob(ClusterMember upgraded, List<ClusterMember> members) {
        ClusterMember last = members.get(members.size() - 1);
        boolean lastIsOld = PreviousRelease.IS_0_3 && !upgraded.equals(last);
        Key record = Key.of("notes", upgraded.id());
        try (BlockDbClient client = upgraded.client();
                BlockDbClient other = last.client()) {
            client.createTable(new Table("notes", Table.Policy.VERSIONED, true));
            for (int i = 0; i < 3; i++) {
                client.put(record, "note " + i);
            }
            if (lastIsOld) {
                assertThrows(RefusedException.class, () -> other.eraseRevisions(record, RevisionScope.ALL, "asked"));
            }
            assertEquals(2, client.eraseRevisions(record, RevisionScope.OLDER, "asked"));
            assertEquals("note 2", other.get(record).orElseThrow().text());
            assertEquals(
                    client.admin().erasures(false).stream()
                            .map(Erasure::erasedSequence)
                            .toList(),
                    other.admin().erasures(false).stream()
                            .map(Erasure::erasedSequence)
                            .toList());

            client.createTable(new Table("jobs", Table.Policy.VERSIONED, false));
            for (int first = 0; upgraded.equals(members.get(0)) && first < 33_000; first += 1_000) {
                Batch puts = new Batch();
                Batch deletes = new Batch();
                for (int job = first; job < first + 1_000; job++) {
                    puts.put(Key.of("jobs", "job " + job), "send");
                    deletes.delete(Key.of("jobs", "job " + job));
                }
                client.write(puts);
                client.write(deletes);
            }
            client.put(Key.of("jobs", "next"), "send");
            if (!lastIsOld) {
                await("the leader knows that all are upgraded", () -> takesAJob(client));
            } else {
                assertFalse(takesAJob(client));
            }
        }
    }

    private static boolean takesAJob(BlockDbClient client) {
        try {
            return client.transact(tx -> {
                tx.delete(tx.scan(Scan.of("jobs")).iterator().next().key());
                return true;
            });
        } catch (RefusedException e) {
            assertTrue(String.valueOf(e.getMessage()).contains("deleted ones included"), e::toString);
            return false;
        }
    }

    private void checkEachHasEverything(List<ClusterMember> members, int shards) throws IOException {
        for (ClusterMember member : members) {
            try (BlockDbClient client = member.client()) {
                Map<String, String> stored = new TreeMap<>();
                client.scan(Scan.of("orders"))
                        .forEach(row -> stored.put(row.key().text(), row.text()));
                assertEquals(acknowledged, stored, member.id());
                assertEquals(shards, checkpoints(member).size());
                assertEquals(
                        Duration.ofDays(3653),
                        client.admin().retentionRules().get("people").eraseAfter(),
                        "a repeated create has undone the alter");
            }
        }
    }

    /** The member's newest checkpoint of each ledger, checked with the keys that the previous release has handed out. */
    private List<String> checkpoints(ClusterMember member) throws IOException {
        try (BlockDbClient client = BlockDbClient.builder(member.url())
                .retryFor(Duration.ofMinutes(1))
                .verifierKeys(Files.readString(temp.resolve("all.vkey")))
                .build()) {
            return client.checkpoints().stream().map(Checkpoint::note).toList();
        }
    }

    /** Each member's files must have the history that every member has signed, and that of the old receipt. */
    private void stopAndCompareLedgers(List<ClusterMember> members) throws Exception {
        List<String> notes = new ArrayList<>(List.of((String)
                JsonTree.parse(Files.readAllBytes(temp.resolve("old.json"))).get("checkpoint")));
        for (ClusterMember member : members) {
            notes.addAll(checkpoints(member));
        }
        StringBuilder options = new StringBuilder();
        for (int i = 0; i < notes.size(); i++) {
            Files.writeString(temp.resolve(i + ".note"), notes.get(i));
            options.append(" --checkpoint ./").append(i).append(".note");
        }
        // A read makes a member apply all that was signed.
        members.forEach(member -> here(0, "--url " + member.url() + " scan --table orders --count"));
        Together.close(
                members.stream().<AutoCloseable>map(member -> member::stop).toList());
        members.forEach(member -> here(0, "-d ./" + member.id() + " verify" + options));
    }
}
