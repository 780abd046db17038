package io.blockdb.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("gate")
class LogSegmentsTest {
    /** Ratis fills a file with zeros in advance, so a torn entry has its length and a wrong checksum. */
    @Test
    void aTornEntryThatRatisRefusesIsCutOff(@TempDir Path root) throws IOException {
        Path log;
        try (PatchedGroup group = new PatchedGroup(root, "a", "b")) {
            RaftServer.Division follower = group.start("a");
            follower.getRaftServer().appendEntries(group.request(follower, 1, 0, 2));
            log = follower.getRaftStorage().getStorageDir().getRoot().toPath();
        }
        Path file = LogSegments.list(log).get(0);
        byte[] whole = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(Arrays.copyOf(whole, whole.length - 8), whole.length + 100));
        assertThrows(IOException.class, () -> LogSegments.read(file));

        LogSegments.recover(log, root, null);

        assertEquals(2, LogSegments.read(file).size());
    }
}
