package io.blockdb.anchors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class AnchorFilesTest {
    private static final LedgerId LEDGER = LedgerId.parse("0123456789abcdef0123456789abcdef");
    private static final Path ROOT = Path.of("/db");

    private static final List<AnchoredCheckpoint> SENT = List.of(
            accepted(1, AnchorAcceptance.Kind.STAMP, 0),
            accepted(1, AnchorAcceptance.Kind.BUCKET, 0),
            accepted(2, AnchorAcceptance.Kind.STAMP, 59),
            accepted(3, AnchorAcceptance.Kind.STAMP, 60),
            accepted(4, AnchorAcceptance.Kind.STAMP, 61));

    private static AnchoredCheckpoint accepted(long size, AnchorAcceptance.Kind kind, long minute) {
        Checkpoint checkpoint =
                Checkpoint.sign(new Origin("t", LEDGER), size, Hash.ZERO, List.of(SigningKey.of(new byte[32])));
        long time = TimeUnit.MINUTES.toMicros(minute);
        return new AnchoredCheckpoint(
                checkpoint, List.of(new AnchorAcceptance(kind, kind.toString(), "0".repeat(16), time, "AAAA")));
    }

    private static List<Long> sizes(List<AnchoredCheckpoint> records) {
        return records.stream().map(AnchoredCheckpoint::size).toList();
    }

    @Test
    void theNewestOfEachAnchorAndTheFirstStampOfEachHourStay() throws IOException {
        AnchorFiles files = new AnchorFiles(new MemoryFileSystem(), ROOT, LEDGER);
        for (AnchoredCheckpoint each : SENT) {
            List<AnchoredCheckpoint> returned = files.add(each);
            assertEquals(files.newest(), returned);
        }
        assertEquals(List.of(4L, 1L), sizes(files.newest()));
        assertEquals(2, files.newest().get(1).acceptances().size());
        assertEquals(List.of(1L, 3L), sizes(files.stamps(0, 10)));
        assertEquals(List.of(1L), sizes(files.stamps(0, 1)));
        assertEquals(List.of(3L), sizes(files.stamps(1, 10)));
    }

    @Test
    @Tag("gate")
    void whatWasAddedSurvivesACrashAtAnyOperation() throws IOException {
        Random random = Seed.random();
        boolean crashed = true;
        for (int operation = 1; crashed; operation++) {
            MemoryFileSystem disk = new MemoryFileSystem();
            disk.createDirectories(ROOT);
            disk.syncDirectory(Path.of("/"));
            disk.crashAt(operation, random);
            int added = 0;
            try {
                for (; added < SENT.size(); added++) {
                    new AnchorFiles(disk, ROOT, LEDGER).add(SENT.get(added));
                }
            } catch (IOException e) {
                assertTrue(disk.crashed(), e::toString);
            }
            crashed = disk.crashed();
            for (MemoryFileSystem.UnsyncedPolicy unsynced : MemoryFileSystem.UnsyncedPolicy.values()) {
                AnchorFiles after = new AnchorFiles(disk.crashClone(unsynced, random), ROOT, LEDGER);
                for (AnchoredCheckpoint each : SENT.subList(added, SENT.size())) {
                    after.add(each);
                }
                assertEquals(
                        2,
                        after.newest()
                                .get(after.newest().size() - 1)
                                .acceptances()
                                .size());
                assertEquals(4, after.newest().get(0).size());
                assertEquals(List.of(1L, 3L), sizes(after.stamps(0, 10)));
            }
        }
    }

    @Test
    void aTextThatIsCutOffIsRefused() throws MalformedException {
        String text = SENT.get(0).text();
        assertEquals(SENT.get(0), AnchoredCheckpoint.parse(text));
        for (int length = 0; length < text.length(); length++) {
            String cut = text.substring(0, length);
            assertThrows(MalformedException.class, () -> AnchoredCheckpoint.parse(cut));
        }
    }
}
