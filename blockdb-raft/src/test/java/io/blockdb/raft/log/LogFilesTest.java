package io.blockdb.raft.log;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class LogFilesTest {
    @Test
    void lookingAtARunningLogKeepsTheFileThatRatisHasJustCreated(@TempDir Path current) throws IOException {
        Path open = Files.createFile(current.resolve("log_inprogress_413"));
        assertFalse(LogFiles.haveEntryUpTo(current, 412));
        assertTrue(LogFiles.haveEntryUpTo(current, 413));

        Files.writeString(current.resolve("log_400-412"), "entries");
        assertFalse(LogFiles.haveEntryUpTo(current, 399));
        assertTrue(LogFiles.haveEntryUpTo(current, 400));
        assertTrue(Files.exists(open));
    }

    @Test
    void onlyAStartThatFailsDespiteFreeSpaceAdvisesDiscardingTheLog() {
        String full = adviceFor("No space left on device");
        assertTrue(full.contains("Free some space") && !full.contains("--rejoin"), full);
        String corrupt = adviceFor("checksum error");
        assertTrue(corrupt.contains("--rejoin") && !corrupt.contains("Free some space"), corrupt);
    }

    private static String adviceFor(String cause) {
        return LogFiles.unusable(Path.of("data", "raft"), new IllegalStateException(new IOException(cause)))
                .getMessage();
    }
}
