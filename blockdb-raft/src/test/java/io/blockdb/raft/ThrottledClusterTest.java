package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.duty.WriteThrottle;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The background work of one member is behind. */
@Timeout(180)
@Tag("gate")
class ThrottledClusterTest {
    @TempDir
    private Path root;

    private int written;

    private void write(BlockDb db, int length) throws IOException {
        db.put(bytes("key" + written++), new byte[length]);
    }

    @Test
    void theMemberThatProposesWaitsForAnotherUntilThatIsGone() throws IOException {
        try (Members members = Members.formedWithStableLeader(root)) {
            String slow = members.follower();
            BlockDb entry = members.database(members.leader());
            WriteThrottle proposing = entry.engine().throttle();
            WriteThrottle applying = members.database(slow).engine().throttle();
            applying.setSource("test", () -> 1);

            await("a write is delayed", () -> {
                proposing.charge(1 << 20);
                write(entry, 1);
                return proposing.delayedSeconds() > 0;
            });
            assertEquals(0, proposing.pressure(), "a member does not pass on the pressure of another");
            proposing.charge(1 << 20);
            assertTrue(proposing.delayNanos() < 300_000_000, "one member does not stop the others");
            members.assertIdentical();
            assertEquals(0, applying.delayedSeconds());

            members.stop(slow);
            await("the delay ends", () -> {
                proposing.charge(1 << 20);
                return proposing.delayNanos() == 0;
            });
        }
    }

    @Test
    @Tag("full")
    void aMemberThatWaitsForItsIndexIsBehindButDoesNotHang() throws IOException {
        HookedDisk disk = new HookedDisk();
        try (Members members = new Members(root, "a", "b", "c")) {
            members.start("a");
            members.start("b");
            RaftMember busy = members.start(members.config(
                    "c", members.peersOf("c"), false, disk.options().withMemtableSizeLimit(4 << 10)));
            members.awaitSettled();
            members.makeLeader("a");
            disk.hold(".sst");
            try {
                await("c waits for a flush", () -> {
                    write(members.database("a"), 400);
                    return busy.engine().indexWaitMillis() >= 0;
                });
                String problem = await(busy::problem, text -> text.contains("seconds"));
                assertTrue(problem.contains("catching up"), problem);
            } finally {
                disk.release();
            }
            members.awaitSettled();
            members.assertIdentical();
        }
    }
}
