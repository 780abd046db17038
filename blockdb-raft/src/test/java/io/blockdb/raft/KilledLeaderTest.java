package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.raft.group.MemberConfigs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The leader is killed while all members are written to. */
@Timeout(180)
class KilledLeaderTest {
    @TempDir
    private Path root;

    @Test
    @Tag("full")
    void noAcknowledgedWriteIsLost() throws IOException, InterruptedException {
        try (Members members = new Members(root, "a", "b", "c")) {
            // The smallest name forms the cluster, and so leads it.
            Process leader = process(members, "a");
            Writers writers;
            try {
                members.startWith(Members.LONG_ELECTION, "b", "c");
                assertEquals("a", members.member("b").leaderId());
                writers = new Writers(members, List.of("b", "c"));
                writers.awaitMore(50);
            } finally {
                leader.destroyForcibly();
            }
            try (writers) {
                assertTrue(leader.waitFor(10, TimeUnit.SECONDS));
                writers.awaitMore(50);
                members.start("a");
                members.database("a");
            }
            members.assertIdentical();
            writers.assertKept(members.database("a"));
        }
    }

    /** The followers would wait for an hour, so only the refused connection can start the election. */
    @Test
    @Tag("full")
    void theElectionDoesNotWaitForItsTimeout() throws IOException {
        try (Members members = new Members(root, "a", "b", "c")) {
            Process leader = process(members, "a");
            try {
                members.startWith(MemberConfigs.timeouts(Duration.ofHours(1)), "b", "c");
                for (String name : List.of("b", "c")) {
                    // Its key is the last thing that a new member writes.
                    await(name + " signs", () -> signs(members.database(name)));
                }
                members.assertIdentical();
            } finally {
                leader.destroyForcibly().onExit().join();
            }

            members.database(members.leader()).put(Members.bytes("after"), Members.bytes("the election"));
            members.assertIdentical();
        }
    }

    private static boolean signs(BlockDb database) throws IOException {
        try {
            return database.checkpoint().treeSize() > 0;
        } catch (CannotSignException e) {
            return false;
        }
    }

    /** Returns once the member has started. Beside other tests, a new JVM can take most of the time that a cluster gets to form. */
    private static Process process(Members members, String name) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx300m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                MemberProcess.class.getName(),
                name,
                Integer.toString(members.ports.get(name)),
                members.directory(name).toString()));
        command.addAll(members.peersOf(name));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        assertTrue(process.getInputStream().read() >= 0, "the process of the member has ended");
        return process;
    }
}
