package io.blockdb.system.upgrade;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.cli.fixtures.MarkedValues;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An upgraded member makes evidence of shards that only members of the previous release hold. That must be 0.4.0 or later. */
@Tag("previous-release")
final class PreviousEvidenceIT {
    @TempDir
    private Path temp;

    @Test
    void anOlderMemberAddsNoOtherRecord() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(4, temp);
        ClusterMember upgraded = members.get(0);
        try {
            // Each shard but the first has three replicas, so each member lacks one.
            members.subList(1, 4).forEach(older -> older.install(Path.of(System.getProperty("blockdb.previous"))));
            for (ClusterMember member : members) {
                member.variables()
                        .putAll(Map.of("BLOCKDB_CLUSTER_SHARDS", "5", "BLOCKDB_CLUSTER_ELECTION_TIMEOUT", "3000"));
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
            }
            writeTheBooks(upgraded);
            await(
                    "a shard that the upgraded member lacks",
                    () -> Stream.of("1", "2", "3", "4")
                            .anyMatch(shard -> Files.notExists(upgraded.directory()
                                    .resolve("shards")
                                    .resolve(shard)
                                    .resolve("ledger"))));

            Responder server = Responder.at(URI.create(upgraded.url()).getPort());
            RoundTrip.Request deletions = new RoundTrip.Request(
                    "POST", "/api/v1/evidence?table=pay&question=diff&kind=deleted&version=4", Map.of(), "");
            RoundTrip.Reply file = await(() -> server.answer(deletions), reply -> reply.status() != 503);
            assertEquals(200, file.status(), file::body);
            assertEquals(Set.of("a"), MarkedValues.in(file.body()));
        } finally {
            members.forEach(ClusterMember::close);
        }
    }

    /** Corrects enough records for each shard to have some, and deletes one. */
    private static void writeTheBooks(ClusterMember member) throws Exception {
        await(
                () -> Launched.cli(
                        "--url", member.url(), "table", "create", "pay", "--policy", "versioned", "--proved"),
                created -> created.exit() == 0);
        try (BlockDbClient client = member.client()) {
            for (char letter = 'a'; letter <= 'z'; letter++) {
                String key = String.valueOf(letter);
                client.put(Key.of("pay", key), MarkedValues.of(key, 1));
                client.put(Key.of("pay", key), MarkedValues.of(key, 2));
            }
            client.delete(Key.of("pay", "a"));
        }
    }
}
