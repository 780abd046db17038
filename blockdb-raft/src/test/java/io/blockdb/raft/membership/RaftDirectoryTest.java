package io.blockdb.raft.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.raft.group.MemberConfigs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The markers that released versions can leave, and those that none can. */
final class RaftDirectoryTest {
    private static final Path RAFT = Path.of("/data/raft");
    private static final String GROUP = "00000000-0001-7000-8000-000000000000";
    private static final String ID = "a~0000abcd";

    private final MemoryFileSystem disk = new MemoryFileSystem();

    /** Each word is a file, with its content after an equals sign. */
    private RaftDirectory with(String files) throws IOException {
        String written =
                files.replace("log", "groups/" + GROUP + "/current/raft-meta").replace("id", "PEER=" + ID);
        for (String file : written.split(" ", -1)) {
            String[] parts = (file + "=").split("=", -1);
            disk.setContent(RAFT.resolve(parts[0]), parts[1].getBytes(UTF_8));
        }
        Options options = Options.defaults().withEnvironment(new Environment(disk, () -> 0, new Random(0)::nextBytes));
        return new RaftDirectory(
                MemberConfigs.of(
                        "a", "", 0, "a:1", "", List.of(), false, Duration.ofSeconds(1), RAFT.getParent(), options),
                null);
    }

    @ParameterizedTest
    @CsvSource({
        "FORMING, searching",
        "FORMING REPLACING PEER.tmp, searching",
        "id ENTERING FORMING FETCHING, searching",
        "id REMOVED, removed",
        "id REMOVED ENTERING FORMING RECOVERING=together, removed",
        "id RECOVERING=alone FORMING, recovering",
        "id log FORMING RECOVERING=chosen, forming",
        "id log ENTERING REPLACING, joining",
        "id log ENTERING REMOVED, joining",
        "id log REMOVED, catching_up",
        "id log REPLACING FETCHING RECOVERING=rejoin ENTERING.tmp, catching_up"
    })
    void staleMarkersStart(String files, String expected) throws IOException {
        RaftDirectory directory = with(files);
        directory.open(0);
        boolean hasLog = files.contains("log");
        assertEquals(expected, directory.state(0, hasLog, hasLog, "").phase());
        assertEquals(hasLog, directory.peerId().equals(ID), "only a server with its log keeps its id");
    }

    @ParameterizedTest
    @CsvSource({
        "log, PEER, " + GROUP,
        "ENTERING REMOVED, ENTERING, REMOVED",
        "id log RECOVER=what, RECOVER is damaged, cluster recover",
        "id RECOVERING, RECOVERING is damaged, cluster recover",
        "PEER log, PEER does not begin, --rejoin",
        "id log SUPERSEDED, another cluster, cluster choose"
    })
    void anErrorNamesItsFilesAndChangesNothing(String files, String first, String second) throws IOException {
        RaftDirectory directory = with(files);
        Map<String, String> before = disk.snapshot();
        String message =
                assertThrows(IOException.class, () -> directory.open(0)).getMessage();
        assertTrue(message.contains(first) && message.contains(second), message);
        assertEquals(before, disk.snapshot());
    }

    @Test
    void aRecoveryClearsTheMarkersOfAllShardsAndKeepsTheLog() throws IOException {
        RaftDirectory directory = with("PEER log REMOVED SUPERSEDED shard-2/FETCHING shard-2/ENTERING RECOVER=alone");
        directory.open(0);
        assertEquals(List.of("PEER", "RECOVERING", "former", "shard-2"), disk.list(RAFT));
        assertEquals(List.of(), disk.list(RAFT.resolve("shard-2")));
        assertEquals(1, directory.formerLogs(0).size());
        assertTrue(directory.mayFormAlone());
    }

    @Test
    void choosingADisputedHistoryDoesNotAllowFormingAClusterAlone() throws IOException {
        RaftDirectory directory = with("id log RECOVER=chosen GENERATION=1\t0\n2\tb:1\t2\tDISPUTED");
        directory.open(0);
        assertEquals(List.of("GENERATION", "PEER", "groups"), disk.list(RAFT));
        assertEquals("1 0\n2 b:1 2 CHOSEN\n", new String(disk.content(RAFT.resolve("GENERATION")), UTF_8));
        assertFalse(directory.mayFormAlone());
    }
}
