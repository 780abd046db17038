package io.blockdb.db.faults;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.Options;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A second writer gets into a directory, because it sees neither the lock nor the process of the first. */
@DisabledOnOs(OS.WINDOWS)
final class SecondWriterTest {
    private static final byte[] PAID = bytes("paid");

    @TempDir
    private Path directory;

    @Test
    void theFirstWriterChangesNoByteAfterTheSecondHasComeAndGone() throws IOException {
        BlockDb first = BlockDb.open(directory, Options.defaults());
        first.put(bytes("before"), PAID);
        try (BlockDb second = takeOver(directory, directory)) {
            second.put(bytes("second"), PAID);
        }
        Map<Path, String> left = content();
        assertStopped(assertThrows(IOException.class, () -> first.put(bytes("after"), PAID)));
        assertArrayEquals(PAID, first.get(bytes("before")));
        first.close();
        assertEquals(left, content());
        try (BlockDb again = BlockDb.open(directory, Options.defaults())) {
            assertArrayEquals(PAID, again.get(bytes("before")));
            assertArrayEquals(PAID, again.get(bytes("second")));
            assertNull(again.get(bytes("after")));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1000})
    @Tag("gate")
    void theSecondWriterFindsAllThatABusyOneHasAcknowledged(int syncMillis) throws Exception {
        BlockDb first = BlockDb.open(directory, Options.defaults().withWalSyncIntervalMillis(syncMillis));
        AtomicInteger acknowledged = new AtomicInteger();
        CompletableFuture<IOException> refusal =
                CompletableFuture.supplyAsync(() -> assertThrows(IOException.class, () -> {
                    for (; ; acknowledged.incrementAndGet()) {
                        first.put(bytes("key " + acknowledged.get()), PAID);
                    }
                }));
        await("some writes", () -> acknowledged.get() > 10);
        try (BlockDb second = takeOver(directory, directory)) {
            assertStopped(refusal.get(1, TimeUnit.MINUTES));
            for (int i = 0; i < acknowledged.get(); i++) {
                assertArrayEquals(PAID, second.get(bytes("key " + i)), "key " + i);
            }
        } finally {
            first.close();
        }
    }

    @Test
    @Tag("gate")
    void anIdleWriterSaysThatItHasStoppedAndLeavesTheSecondAlone() throws Exception {
        BlockDb first = BlockDb.open(directory, Options.defaults());
        first.put(bytes("before"), PAID);
        try (BlockDb second = takeOver(directory, directory)) {
            second.put(bytes("second"), PAID);
            await(
                    "a problem of the duty",
                    () -> first.duties().stream()
                            .anyMatch(duty -> duty.name().equals("lock") && duty.problem() != null));
            assertStopped(first.engine().writeFailure());
            first.close();
            assertThrows(DatabaseInUseException.class, () -> BlockDb.open(directory, Options.defaults()));
            second.put(bytes("later"), PAID);
            assertTrue(second.verify((done, total, blocks) -> {}).valid());
        }
    }

    @Test
    @Tag("gate")
    void theFirstWriterAlsoStopsIfOnlyTheLedgerIsShared() throws IOException {
        Path volume = Files.createDirectory(directory.resolve("volume"));
        for (String name : new String[] {"one", "two"}) {
            Files.createSymbolicLink(
                    Files.createDirectory(directory.resolve(name)).resolve("ledger"), volume);
        }
        BlockDb first = BlockDb.open(directory.resolve("one"), Options.defaults());
        takeOver(directory.resolve("two"), volume).close();
        assertStopped(assertThrows(IOException.class, () -> first.put(bytes("after"), PAID)));
        first.close();
    }

    /** Opens a database whose writer looks like one in another container that has dropped its lock. */
    private static BlockDb takeOver(Path database, Path locked) throws IOException {
        Files.writeString(locked.resolve("OWNER"), "process 999999999 on host container\n");
        for (int attempt = 1; ; attempt++) {
            Files.move(
                    Files.createFile(locked.resolve("free")), locked.resolve("LOCK"), StandardCopyOption.ATOMIC_MOVE);
            try {
                return BlockDb.open(database, Options.defaults());
            } catch (DatabaseInUseException takenBack) {
                assertTrue(attempt < 100, takenBack::toString);
            }
        }
    }

    private static void assertStopped(Throwable failure) {
        assertTrue(failure.getMessage().contains("this process has stopped writing to"), failure::toString);
    }

    private Map<Path, String> content() throws IOException {
        Map<Path, String> content = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                content.put(file, HexFormat.of().formatHex(Files.readAllBytes(file)));
            }
        }
        return content;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
