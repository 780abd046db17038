package io.blockdb.system.cluster;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.Scan;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.Launched;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Packaged servers join and leave a cluster while clients write, and no request of a client fails. */
@Timeout(300)
@Tag("soak")
final class ClusterChangesIT {
    private static final int WRITERS = 4;

    /** Writes that are acknowledged between two changes. */
    private static final int WRITES = 50;

    @TempDir
    private Path temp;

    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private volatile boolean enough;

    @Test
    void aFourthMemberJoinsAndTheFirstLeavesUnderLoad() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(4, temp);
        List<ClusterMember> founders = members.subList(0, 3);
        ClusterMember first = members.get(0);
        ClusterMember fourth = members.get(3);
        List<ClusterMember> left = members.subList(1, 4);
        List<Thread> writers = new ArrayList<>();
        try {
            for (ClusterMember member : founders) {
                member.start(founders);
            }
            for (ClusterMember member : founders) {
                member.awaitServing();
            }
            for (int i = 0; i < WRITERS; i++) {
                String prefix = "writer" + i + "/";
                Thread writer = new Thread(() -> write(members, prefix));
                writer.start();
                writers.add(writer);
            }
            awaitWrites();
            fourth.join(first);
            fourth.awaitServing();
            awaitWrites();
            Launched.Outcome removed = Launched.cli("--url", fourth.url(), "cluster", "remove", first.id());
            assertEquals(0, removed.exit(), removed::toString);
            awaitWrites();
            first.stop();
            awaitWrites();
            enough = true;
            for (Thread writer : writers) {
                writer.join();
            }
            assertEquals(List.of(), List.copyOf(failures));
            for (ClusterMember member : left) {
                assertEquals(new TreeSet<>(acknowledged), stored(member), member.id());
            }
            for (ClusterMember member : left) {
                member.stop();
            }
        } finally {
            enough = true;
            members.forEach(ClusterMember::close);
        }
        for (ClusterMember member : left) {
            Launched.Outcome verified = Launched.cli("-d", member.directory().toString(), "verify");
            assertEquals(0, verified.exit(), () -> member.id() + ": " + verified);
        }
    }

    private void write(List<ClusterMember> members, String prefix) {
        String[] urls = members.stream().map(ClusterMember::url).toArray(String[]::new);
        try (BlockDbClient client =
                BlockDbClient.builder(urls).retryFor(Duration.ofMinutes(1)).build()) {
            for (int i = 0; !enough; i++) {
                String key = prefix + i;
                client.put(Key.of(key), "value");
                acknowledged.add(key);
            }
        } catch (RuntimeException | Error e) {
            failures.add(e);
        }
    }

    /** Waits until more writes were acknowledged, or one failed. */
    private void awaitWrites() {
        int enoughWrites = acknowledged.size() + WRITES;
        await("more writes", () -> acknowledged.size() >= enoughWrites || !failures.isEmpty());
    }

    private static Set<String> stored(ClusterMember member) {
        Set<String> keys = new TreeSet<>();
        try (BlockDbClient client = member.client()) {
            client.keys(Scan.of("default")).forEach(key -> keys.add(key.text()));
        }
        return keys;
    }
}
