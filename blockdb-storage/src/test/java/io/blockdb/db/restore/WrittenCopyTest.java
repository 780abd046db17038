package io.blockdb.db.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Restore;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Somebody uses a backup copy as a database. Neither a restore nor an update loses what it has acknowledged. */
class WrittenCopyTest {
    private static final Path COPY = Path.of("/mnt/backup");
    private static final Path RESTORED = Path.of("/mnt/restored");
    private static final CopyProgress QUIET = (done, total) -> {};
    private static final byte[] KEY = "only in the copy".getBytes(UTF_8);
    private static final byte[] VALUE = new byte[300];

    private final Random random = Seed.random();
    private MemoryFileSystem files = new MemoryFileSystem();
    private CheckpointVerifier trusted;

    @BeforeEach
    void makeTheCopy() throws IOException {
        try (BlockDb db = open(Workload.ROOT)) {
            db.put("first".getBytes(UTF_8), VALUE);
            db.backup(COPY, BackupOptions.DEFAULT, QUIET);
            trusted = new CheckpointVerifier(List.of(Signer.of(db.keys().get(0).key())), 1);
        }
    }

    private Options options() {
        return Workload.options(files, random.nextLong()).withWalSyncIntervalMillis(0);
    }

    private BlockDb open(Path directory) throws IOException {
        return BlockDb.open(directory, options());
    }

    private void writeToTheCopy(boolean crash) throws IOException {
        try (BlockDb copy = open(COPY)) {
            copy.put(KEY, VALUE);
            if (crash) {
                files = files.crashClone(UnsyncedPolicy.DROP_ALL, random);
            }
        }
    }

    private byte[] restoredValue() throws IOException {
        try (BlockDb restored = BlockDb.open(RESTORED, options().withReadOnly(true))) {
            return restored.get(KEY);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreTakesTheWrite(boolean crash) throws IOException {
        writeToTheCopy(crash);
        Restore.restore(COPY, RESTORED, options(), null, QUIET);
        assertArrayEquals(VALUE, restoredValue());
    }

    @Test
    void aRestoreWithKeysLeavesItOutOnlyOnRequest() throws IOException {
        writeToTheCopy(false);
        assertThrows(BackupRefusedException.class, () -> Restore.restore(COPY, RESTORED, options(), trusted, QUIET));
        assertEquals(
                1,
                Restore.restoreSigned(COPY, RESTORED, options(), trusted, QUIET).lostEntries());
        assertNull(restoredValue());
    }

    /** The original has no new block, a shorter one than the copy, or a longer one. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 600})
    void anUpdateIsRefused(int bytesInOriginal) throws IOException {
        writeToTheCopy(bytesInOriginal == 1);
        try (BlockDb db = open(Workload.ROOT)) {
            if (bytesInOriginal > 0) {
                db.put("later".getBytes(UTF_8), new byte[bytesInOriginal]);
            }
            BackupRefusedException refused =
                    assertThrows(BackupRefusedException.class, () -> db.backup(COPY, BackupOptions.DEFAULT, QUIET));
            assertTrue(refused.getMessage().contains("somebody has written to the copy"), refused::getMessage);
        }
        Restore.restore(COPY, RESTORED, options(), null, QUIET);
        assertArrayEquals(VALUE, restoredValue());
    }

    @Test
    void aCopyThatWasOnlyOpenedIsUpdated() throws IOException {
        open(COPY).close();
        try (BlockDb db = open(Workload.ROOT)) {
            db.put(KEY, VALUE);
            db.backup(COPY, BackupOptions.DEFAULT, QUIET);
        }
        assertFalse(files.exists(COPY.resolve("tree")), "an interrupted update must not look like a write");
        Restore.restore(COPY, RESTORED, options(), trusted, QUIET);
        assertArrayEquals(VALUE, restoredValue());
    }

    @Test
    void aShardInACopyTakesNoWrite() throws IOException {
        Path shard = Path.of("/mnt/all/shard-1");
        open(shard).close();
        files.create(shard.resolveSibling(BackupFormat.CUT_NAME)).close();
        try (BlockDb db = open(shard)) {
            assertThrows(ReadOnlyException.class, () -> db.put(KEY, VALUE));
            assertNull(db.get(KEY));
        }
    }
}
