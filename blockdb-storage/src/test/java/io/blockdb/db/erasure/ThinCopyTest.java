package io.blockdb.db.erasure;

import static io.blockdb.db.fixtures.Ask.bytes;
import static io.blockdb.db.fixtures.BackupScene.PEOPLE;
import static io.blockdb.db.fixtures.BackupScene.QUIET;
import static io.blockdb.db.fixtures.BackupScene.RESTORED;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A new member and a restore fit on a disk of 1.5 times the original's size, however much was erased. */
@Tag("gate")
class ThinCopyTest {
    private static final Path MEMBER = Path.of("/member");
    private static final TableName VISITS = TableName.of("visits");

    private final List<byte[]> kept = new ArrayList<>();
    private BackupScene scene;
    private BlockDb original;
    private long segmentSize = 300_000;

    /** The size of the disk of a copy. */
    private long capacity;

    @BeforeEach
    void open() throws IOException {
        scene = new BackupScene(1);
        original = scene.shards.get(0);
    }

    @AfterEach
    void close() throws IOException {
        scene.close();
    }

    /** Writes values that stay among so many more that are erased. All erasures come after all values. */
    private void age(int keptValues, int erasedForEach, int length) throws IOException {
        original.createTable(VISITS, TablePolicy.VERSIONED, true);
        original.retention().eraseAfter(VISITS, Duration.ofHours(1), "");
        for (int i = 0; i < keptValues; i++) {
            kept.add(value(length));
            original.put(PEOPLE, bytes("kept-" + i), kept.get(i));
            for (int visit = 0; visit < erasedForEach; visit++) {
                original.put(VISITS, bytes(i + "-" + visit), value(length));
            }
        }
        scene.pass(Duration.ofDays(1));
        // The duty may have erased a part already.
        original.retention().eraseDue();
        capacity = original.stats().disk().total() * 3 / 2;
        assertTrue(capacity < 1.9 * keptValues * length, "the original is thin: " + capacity);
    }

    private byte[] value(int length) {
        byte[] value = new byte[length];
        scene.random.nextBytes(value);
        return value;
    }

    private Options options(MemoryFileSystem files) {
        return scene.options(files).withSegmentSize(segmentSize).withDiskReserve(0);
    }

    private MemoryFileSystem limited(MemoryFileSystem files) {
        files.setCapacity(capacity);
        return files;
    }

    /** Copies what a member lacks, as a transfer between members does. */
    private void join(MemoryFileSystem files) throws IOException {
        try (BlockDb member = BlockDb.openMember(MEMBER, options(files))) {
            LedgerPoint head = member.engine().head();
            try (LedgerCursor cursor = original.engine().blocksFrom(head == null ? 0 : head.blocks())) {
                for (LedgerBlock block; (block = cursor.next()) != null; ) {
                    member.engine().appendVerified(block);
                    member.engine().publish(block.position());
                }
            }
            member.engine().sync();
        }
    }

    private void restore(MemoryFileSystem files) throws IOException {
        if (!BackupScene.isRestored(files, RESTORED)) {
            ContinuousBackup.restore(scene.bucket, RESTORED, options(files), List.of(), null, null, QUIET);
        }
    }

    private void assertWhole(MemoryFileSystem files, Path root) throws IOException {
        try (BlockDb copy = BlockDb.open(root, options(files).withReadOnly(true))) {
            assertEquals(original.stats().blocks(), copy.stats().blocks());
            for (int i = 0; i < kept.size(); i++) {
                assertArrayEquals(kept.get(i), copy.get(PEOPLE, bytes("kept-" + i)));
            }
            assertEquals(List.of(), copy.verify((done, total, blocks) -> {}).failures());
        }
        // An interrupted thinning leaves no second file that a later erasure would have to find.
        for (String name : files.list(root.resolve("ledger"))) {
            assertFalse(name.contains(".seg-"), name);
        }
    }

    private interface Copy {
        void run(MemoryFileSystem files) throws IOException;
    }

    private void assertFitsAlsoAfterCrashes(Copy copy, Path root) throws IOException {
        MemoryFileSystem whole = limited(new MemoryFileSystem());
        copy.run(whole);
        assertWhole(whole, root);
        whole.assertNoOpenFiles();
        for (long n : Sample.places(1, whole.mutations(), 120)) {
            MemoryFileSystem files = limited(new MemoryFileSystem());
            files.crashAt(n, scene.random);
            try {
                copy.run(files);
            } catch (IOException injected) {
                assertTrue(files.crashed(), injected.toString());
            }
            List<UnsyncedPolicy> policies = List.of(UnsyncedPolicy.values());
            UnsyncedPolicy policy = policies.get(scene.random.nextInt(policies.size()));
            MemoryFileSystem later = limited(files.crashClone(policy, scene.random));
            assertDoesNotThrow(
                    () -> {
                        copy.run(later);
                        assertWhole(later, root);
                    },
                    "crash at " + n + ", " + policy);
        }
    }

    @Test
    void aNewMemberCatchesUpInLimitedDiskSpaceEvenAfterCrashes() throws IOException {
        age(24, 3, 70_000);
        assertFitsAlsoAfterCrashes(this::join, MEMBER);
    }

    @Test
    void aRestoreFitsAlsoAfterCrashes() throws IOException {
        age(24, 3, 70_000);
        scene.settle(scene.backup);
        assertFitsAlsoAfterCrashes(this::restore, RESTORED);
    }

    @Test
    void aLedgerThatIsSmallerThanASegmentFitsToo() throws IOException {
        segmentSize = Options.defaults().segmentSize();
        age(70, 2, 250_000);
        MemoryFileSystem files = limited(new MemoryFileSystem());
        join(files);
        assertWhole(files, MEMBER);
        assertTrue(files.list(MEMBER.resolve("ledger")).size() < 15);
    }

    @Test
    void spaceReclamationExcusesNoMissingValueAndKeepsValuesErasable() throws IOException {
        age(24, 3, 70_000);
        MemoryFileSystem files = new MemoryFileSystem();
        try (BlockDb member = BlockDb.openMember(MEMBER, options(files));
                LedgerCursor cursor = original.engine().blocksFrom(0)) {
            for (int i = 0; i < 60; i++) {
                LedgerBlock block = cursor.next();
                member.engine().appendVerified(block);
                member.engine().publish(block.position());
            }
            assertTrue(files.size(MEMBER.resolve("ledger/0000000001.seg")) < segmentSize / 2);
            assertNull(member.find(VISITS, bytes("0-0")));
        }
        long sequence = original.find(PEOPLE, bytes("kept-0")).sequence();
        original.awaitErased(original.erase(PEOPLE, bytes("kept-0"), sequence, "asked", ""));
        join(files);
        for (String name : files.list(MEMBER.resolve("ledger"))) {
            String content = new String(files.content(MEMBER.resolve("ledger/" + name)), ISO_8859_1);
            assertFalse(content.contains(new String(kept.get(0), 100, 16, ISO_8859_1)), name);
        }
    }

    @Test
    void aRewriteThatFailsDoesNotStopTheCopy() throws IOException {
        age(24, 3, 70_000);
        MemoryFileSystem files = new MemoryFileSystem();
        files.failWhen((operation, path, number) -> operation == MemoryFileSystem.Operation.CREATE
                && path.toString().endsWith("2.seg-thin"));
        join(files);
        assertWhole(files, MEMBER);
        assertTrue(files.size(MEMBER.resolve("ledger/0000000003.seg")) < segmentSize / 2);
    }
}
