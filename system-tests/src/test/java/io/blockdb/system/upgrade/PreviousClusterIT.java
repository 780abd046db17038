package io.blockdb.system.upgrade;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Commit;
import io.blockdb.client.Key;
import io.blockdb.client.RefusedException;
import io.blockdb.client.Scan;
import io.blockdb.client.Table;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.db.Erasure;
import io.blockdb.db.RevisionScope;
import io.blockdb.proof.Checkpoint;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.PreviousRelease;
import io.blockdb.testing.Cable;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** This build takes over the running cluster of the previous release, one member at a time. */
@Tag("previous-release")
@Timeout(600)
final class PreviousClusterIT extends TwoReleases {
    private final Map<String, String> acknowledged = new TreeMap<>();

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
