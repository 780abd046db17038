package io.blockdb.db.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.results.TableCreation;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Somebody else creates and alters a table after a create has found it missing. */
class ConcurrentCreateTest {
    private static final TableName TABLE = TableName.of("visits");
    private static final ThreadLocal<BlockDb> RIVAL = new ThreadLocal<>();

    /** A read asks the clock after it has fixed which entries it sees. */
    private static long interferingClock() {
        BlockDb db = RIVAL.get();
        RIVAL.remove();
        if (db != null) {
            try {
                db.createTable(TABLE, TablePolicy.VERSIONED, true);
                db.retention().eraseAfter(TABLE, Duration.ofDays(90), "");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return Environment.system().clock().micros();
    }

    @Test
    void theLaterCreateChangesNothing(@TempDir Path directory) throws IOException {
        Environment real = Environment.system();
        Environment racing =
                new Environment(real.fileSystem(), ConcurrentCreateTest::interferingClock, real.randomness());
        try (BlockDb db = BlockDb.open(directory, Options.defaults().withEnvironment(racing))) {
            List<Operation> asked = List.of(
                    new Operation.CreateTable(TABLE, TablePolicy.VERSIONED, true),
                    Operation.SetRetention.of(TABLE, null, Duration.ofDays(1)),
                    new Operation.SetRule(TABLE, "n > 0"));
            RIVAL.set(db);
            TableCreation answer = db.shard().createTable(asked, "");
            assertFalse(answer.created());
            assertEquals(Map.of("erase_after", "90d", "require", ""), answer.differences());
            assertEquals(Duration.ofDays(90), db.retention().rule(TABLE).eraseAfter());
        }
    }
}
