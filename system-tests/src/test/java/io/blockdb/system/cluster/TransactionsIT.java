package io.blockdb.system.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.ServerProcess;
import io.blockdb.testing.Seed;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Transactions over HTTP are strictly serializable while servers are killed with SIGKILL. {@code -Dblockdb.kill.rounds} makes it
 * longer.
 */
@Timeout(600)
@Tag("full")
final class TransactionsIT {
    private static final int ROUNDS = Integer.getInteger("blockdb.kill.rounds", 1);
    private static final int COMMITS = 50;

    private final long seed = Seed.value();
    private final Random random = new Random(seed);
    private final String reproduce = "-Dblockdb.seed=" + seed;

    @TempDir
    private Path temp;

    @Test
    void onOneServer() throws Exception {
        ServerProcess server = ServerProcess.start(temp);
        try (TransactionClients clients = new TransactionClients(List.of(url(server)))) {
            clients.start(seed);
            for (int round = 0; round < ROUNDS; round++) {
                clients.awaitCommits(1 + random.nextInt(COMMITS));
                server.kill();
                server = ServerProcess.start(temp);
                clients.use(List.of(url(server)));
            }
            clients.awaitCommits(1);
            assertNull(clients.end(), reproduce);
            server.stop();
        } finally {
            server.close();
        }
        assertEquals(
                0, Launched.cli("-d", temp.resolve("data").toString(), "verify").exit(), reproduce);
    }

    private static String url(ServerProcess server) {
        return "http://127.0.0.1:" + server.port();
    }

    /** The locks are lost with the leader, which costs repetitions and never a wrong result. */
    @Test
    void onAClusterThatLosesItsLeader() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(3, temp);
        try {
            for (ClusterMember member : members) {
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
            }
            List<String> urls = members.stream().map(ClusterMember::url).toList();
            try (TransactionClients clients = new TransactionClients(urls)) {
                clients.start(seed);
                for (int round = 0; round < ROUNDS; round++) {
                    clients.awaitCommits(1 + random.nextInt(COMMITS));
                    ClusterMember leader = ClusterMember.leader(members);
                    leader.kill();
                    clients.awaitCommits(1);
                    leader.start(members);
                    leader.awaitServing();
                }
                assertNull(clients.end(), reproduce);
            }
            for (ClusterMember member : members) {
                member.stop();
            }
        } finally {
            members.forEach(ClusterMember::close);
        }
    }
}
