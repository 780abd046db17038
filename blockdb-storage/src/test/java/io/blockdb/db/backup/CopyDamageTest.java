package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupReport;
import io.blockdb.db.BackupSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Last night's copy is damaged. If the next backup succeeds, the copy restores; if it fails, nothing good is lost. */
class CopyDamageTest {
    private static final Path COPY = Path.of("/mnt/copy");
    private static final Path RESTORED = BackupScene.RESTORED;
    private static final TableName PEOPLE = BackupScene.PEOPLE;
    private static final Path FIRST_SEGMENT = Path.of("ledger/0000000001.seg");

    private final Random random = Seed.random();
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final List<BlockDb> shards = new ArrayList<>();
    private final List<byte[]> secrets = new ArrayList<>();
    private final Map<String, byte[]> stamps = new TreeMap<>();
    private ShardLayout layout;
    private int keys;

    private Options options(MemoryFileSystem files) {
        return Workload.options(files, random.nextLong());
    }

    private byte[] key(TableName table, int shard) {
        byte[] key;
        do {
            key = ("key-" + keys++).getBytes(UTF_8);
        } while (layout != null && layout.shardOf(table, key) != shard);
        return key;
    }

    /** Each ledger gets a segment without erasable values, and then some with such values and with erasures. */
    private void create(int count) throws IOException {
        List<VerifierKey> first = new ArrayList<>();
        for (int shard = 0; shard < count; shard++) {
            shards.add(BlockDb.open(shard == 0 ? Workload.ROOT : Path.of("/second"), options(disk)));
            first.add(shards.get(shard).keys().get(0).key());
        }
        layout = count == 1 ? null : new ShardLayout(1, first);
        for (int shard = 0; shard < count; shard++) {
            BlockDb db = shards.get(shard);
            if (layout != null) {
                db.shard().declare(layout);
            }
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            for (int i = 0; db.stats().ledgerSegments() < 4; i++) {
                TableName table = db.stats().ledgerSegments() < 2 ? TableName.DEFAULT : PEOPLE;
                byte[] key = key(table, shard);
                byte[] value = new byte[1000];
                random.nextBytes(value);
                long sequence = db.put(table, key, value).sequence();
                if (table.equals(PEOPLE) && i % 3 == 0) {
                    db.erase(PEOPLE, key, sequence, "asked", "");
                } else if (table.equals(PEOPLE)) {
                    secrets.add(value);
                }
            }
            Checkpoint checkpoint = db.checkpoint();
            String name =
                    "anchors/%s/stamps/%016d".formatted(checkpoint.origin().ledgerId(), checkpoint.treeSize());
            stamps.put(name, BackupScene.stampOf(checkpoint));
            Buckets.directory(options(disk).environment(), Workload.ROOT).put(name, stamps.get(name));
        }
    }

    @AfterEach
    void close() throws IOException {
        for (BlockDb db : shards) {
            db.close();
        }
    }

    private BackupReport backUp(Path to, boolean link) throws IOException {
        BlockDb first = shards.get(0);
        return layout == null
                ? first.backup(to, new BackupOptions(true, link), BackupScene.QUIET)
                : first.shardBackups()
                        .write(
                                to,
                                shards.stream()
                                        .<BackupSource>map(BlockDb::shardBackups)
                                        .toList(),
                                () -> shards.stream()
                                        .map(db -> db.snapshot().height())
                                        .toList());
    }

    private MemoryFileSystem restore(Path from, long blocks) throws IOException {
        MemoryFileSystem files = disk.processCrashClone();
        List<RestoreReport> reports = layout == null
                ? List.of(Restore.restore(from, RESTORED, options(files), null, BackupScene.QUIET))
                : Restore.restoreShards(from, RESTORED, options(files), List.of(), BackupScene.QUIET);
        assertEquals(blocks, reports.stream().mapToLong(RestoreReport::blocks).sum());
        return files;
    }

    private void assertRestores(Path from, long blocks) throws IOException {
        MemoryFileSystem files = restore(from, blocks);
        assertFalse(files.exists(RESTORED.resolve(RestoreResult.LOST)));
        for (Map.Entry<String, byte[]> stamp : stamps.entrySet()) {
            assertArrayEquals(stamp.getValue(), files.content(RESTORED.resolve(stamp.getKey())));
        }
        if (layout == null) {
            try (BlockDb db = BlockDb.open(RESTORED, options(files))) {
                db.put(key(PEOPLE, 0), new byte[1]);
                db.checkpoint();
            }
        }
    }

    private List<Path> filesOf(Path directory) {
        return disk.snapshot().keySet().stream()
                .filter(path -> path.startsWith(directory + "/") && !path.endsWith("/"))
                .map(Path::of)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("gate")
    void aBackupThatSucceedsRestoresWhateverWasLostOrDamaged(int count) throws IOException {
        create(count);
        backUp(COPY, false);
        for (long place : Sample.places(0, 2L * filesOf(COPY).size() - 1, 3)) {
            Path copy = Path.of("/mnt/copy" + place);
            backUp(copy, false);
            List<Path> files = filesOf(copy);
            Path file = files.get((int) place / 2 % files.size());
            if (place % 2 == 0 || disk.size(file) == 0) {
                disk.delete(file);
            } else {
                disk.corrupt(file, random.nextInt((int) disk.size(file)), 1 << random.nextInt(8));
            }
            shards.get(0).put(key(TableName.DEFAULT, 0), new byte[1]);
            try {
                long blocks = backUp(copy, false).blocks();
                assertDoesNotThrow(() -> assertRestores(copy, blocks), place + " " + file);
            } catch (BackupRefusedException | CorruptionException refused) {
                assertTrue(file.toString().matches(".*(BACKUP|CUT|pem|shard-./ledger/.*)"), file + " " + refused);
            }
        }
    }

    /** Flips a bit of an erasable value, which no checksum of its block covers. Returns the file, relative to the root. */
    private Path damageValue(Path root, int index) throws IOException {
        String value = new String(secrets.get(index), ISO_8859_1);
        for (Path file : filesOf(root)) {
            int at = new String(disk.content(file), ISO_8859_1).indexOf(value);
            if (at >= 0 && file.toString().endsWith(".seg")) {
                disk.corrupt(file, at + 500, 1);
                return root.relativize(file);
            }
        }
        throw new AssertionError("no file has the value");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aDamagedErasableValueIsNotTakenForAnErasedOne(int count) throws IOException {
        create(count);
        backUp(COPY, false);
        damageValue(COPY, 0);
        if (count == 1) {
            assertRestores(COPY, backUp(COPY, false).blocks());
            assertEquals(0, backUp(COPY, false).bytesCopied());
        } else {
            assertThrows(BackupRefusedException.class, () -> backUp(COPY, false));
        }
    }

    private void assertFailsAndKeepsTheCopy(boolean link) throws IOException {
        Map<String, String> before = new TreeMap<>(disk.snapshot().subMap(COPY + "/", COPY + "0"));
        String message = assertThrows(CorruptionException.class, () -> backUp(COPY, link))
                .getMessage();
        assertTrue(message.contains("the earlier copy was kept"), message);
        assertEquals(before, disk.snapshot().subMap(COPY + "/", COPY + "0"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDamagedDatabaseLeavesTheCopyAsItIs(boolean link) throws IOException {
        create(1);
        long blocks = backUp(COPY, link).blocks();
        disk.corrupt(Workload.ROOT.resolve(FIRST_SEGMENT), 2000, 1);
        assertFailsAndKeepsTheCopy(link);
        if (!link) {
            assertRestores(COPY, blocks);
        }
    }

    @Test
    void aSegmentIsNotMendedFromOneThatHasLostAnotherValue() throws IOException {
        create(1);
        backUp(COPY, false);
        assertEquals(damageValue(COPY, 0), damageValue(Workload.ROOT, 1));
        assertFailsAndKeepsTheCopy(false);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aTimeStampDamagedInDatabaseAndBackupIsNeitherRepairedNorRestored(int count) throws IOException {
        create(count);
        long blocks = backUp(COPY, false).blocks();
        for (Path file : filesOf(COPY)) {
            if (file.toString().contains("/stamps/")) {
                disk.corrupt(file, 70, 2);
            }
        }
        for (String name : stamps.keySet()) {
            disk.corrupt(Workload.ROOT.resolve(name), 80, 2);
        }
        assertThrows(BackupRefusedException.class, () -> backUp(COPY, false));
        MemoryFileSystem files = restore(COPY, blocks);
        String lost = new String(files.content(RESTORED.resolve(RestoreResult.LOST)), UTF_8);
        stamps.keySet().forEach(name -> assertTrue(lost.contains(name), lost));
        assertFalse(files.exists(RESTORED.resolve("anchors")));
    }
}
