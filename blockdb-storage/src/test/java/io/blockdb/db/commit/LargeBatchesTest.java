package io.blockdb.db.commit;

import static io.blockdb.db.EngineAccess.stateOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The keys of a large batch are looked for together. That must miss no key of a write-once table, wherever it is. */
@Timeout(120)
@Tag("gate")
class LargeBatchesTest {
    private static final TableName OTHER = TableName.of("other");
    private static final byte[] FIRST = {1};
    private static final byte[] SECOND = {2};

    private final Random random = Seed.random();
    private final List<byte[]> written = new ArrayList<>();

    @TempDir
    Path directory;

    private BlockDb open() throws IOException {
        return BlockDb.open(
                directory, Options.defaults().withMemtableSizeLimit(64 << 10).withWalSyncIntervalMillis(3_600_000));
    }

    private byte[] freshKey() {
        return Long.toHexString(random.nextLong()).getBytes(UTF_8);
    }

    private void writeFresh(BlockDb db, int count) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            written.add(freshKey());
            batch.put(TableName.DEFAULT, written.get(written.size() - 1), FIRST);
        }
        db.write(batch);
    }

    /** Flushes come first, so on a slow disk nothing is compacted unless the writer waits. */
    private void moveKeysBelowLevel0(BlockDb db) throws IOException {
        for (int file = 0; file < Options.defaults().compactionThreshold(); file++) {
            writeFresh(db, 100);
            stateOf(db.engine()).index().freeze(db.engine().head());
        }
        new Quiet(db).await();
        assertTrue(db.stats().sstablesPerLevel().get(1) > 0, "some keys are below level 0");
    }

    @Test
    void everyKeyThatExistsIsNamed() throws IOException {
        try (BlockDb db = open()) {
            for (int round = 0; round < 200; round++) {
                if (round == 100) {
                    moveKeysBelowLevel0(db);
                }
                writeFresh(db, 1 + random.nextInt(150));
                WriteBatch batch = new WriteBatch();
                List<Integer> existing = new ArrayList<>();
                int next = random.nextInt(written.size());
                for (int i = 0, size = 8 + random.nextInt(300); i < size; i++) {
                    boolean old = (i == size - 1 || random.nextInt(10) == 0) && existing.size() < written.size();
                    if (old) {
                        existing.add(i);
                        batch.put(TableName.DEFAULT, written.get(next++ % written.size()), SECOND);
                    } else {
                        batch.put(random.nextInt(10) == 0 ? OTHER : TableName.DEFAULT, freshKey(), SECOND);
                    }
                }
                assertEquals(
                        existing,
                        assertThrows(DuplicateKeyException.class, () -> db.write(batch))
                                .operations());
            }
        }
    }
}
