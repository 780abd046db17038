package io.blockdb.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What a start makes of the files that a crash during {@code CLUSTERJOIN} has left. */
class JoinFilesTest {
    private static final String SEGMENT = "ledger/0000000001.seg";
    private static final String ADDRESS = "127.0.0.1:8080";

    @TempDir
    private Path root;

    private JoinFiles files;

    @BeforeEach
    void beginToJoin() throws IOException {
        write(SEGMENT, "own");
        write("keys/ANCHOR", "own");
        files = new JoinFiles(root);
        files.begin(ADDRESS);
    }

    @Test
    void halfMovedDatabaseComesBack() throws IOException {
        Files.move(root.resolve("raft/JOINING"), root.resolve("raft/MOVING"));
        Files.move(root.resolve("raft/before-join/keys"), root.resolve("keys"));
        assertUndone();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aLedgerOnAnotherVolumeIsRefusedBeforeTheFirstStep(@TempDir Path other, @TempDir Path volume)
            throws IOException {
        Files.createSymbolicLink(other.resolve("ledger"), volume);
        IOException refused = assertThrows(IOException.class, () -> new JoinFiles(other).begin(ADDRESS));
        assertTrue(String.valueOf(refused.getMessage()).endsWith("--join " + ADDRESS), refused::getMessage);
        assertFalse(Files.exists(other.resolve("raft")));
    }

    @Test
    void joinWithoutABlockIsUndone() throws IOException {
        write("raft/PEER", "member");
        write("keys/ANCHOR", "member");
        assertUndone();
    }

    @Test
    void refusedJoinIsUndone() throws IOException {
        write(SEGMENT, "cluster");
        files.abandon();
        assertUndone();
    }

    @Test
    void joinWithABlockContinues() throws IOException {
        write(SEGMENT, "cluster");
        files.recover();
        assertEquals(
                ADDRESS,
                files.applyTo(ServerConfig.defaults()).get(ClusterSettings.JOIN).orElseThrow());
        assertEquals("cluster", Files.readString(root.resolve(SEGMENT)));
        assertEquals("own", Files.readString(root.resolve("raft/before-join/" + SEGMENT)));
    }

    @Test
    void damagedAddressIsReportedUnlessTheSettingsNameOne() throws IOException {
        files.finish();
        write("raft/JOINED", "nonsense");
        IOException thrown = assertThrows(IOException.class, () -> files.applyTo(ServerConfig.defaults()));
        assertTrue(thrown.getMessage().contains("JOINED: expected host:port"), thrown.getMessage());
        ServerConfig given = ServerConfig.of(Map.of("cluster.join", ADDRESS));
        assertEquals(given, files.applyTo(given));
    }

    private void assertUndone() throws IOException {
        files.recover();
        assertEquals("own", Files.readString(root.resolve(SEGMENT)));
        assertEquals("own", Files.readString(root.resolve("keys/ANCHOR")));
        assertFalse(files.applyTo(ServerConfig.defaults()).clustered());
        assertFalse(Files.exists(root.resolve("raft/PEER")));
    }

    private void write(String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        Files.writeString(root.resolve(name), text);
    }
}
