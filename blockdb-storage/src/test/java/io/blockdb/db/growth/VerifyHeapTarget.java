package io.blockdb.db.growth;

import static io.blockdb.db.EngineAccess.stateOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.rules.ScannedErasures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;

/** Runs the jobs over a whole ledger whose values were erased. {@link SmallHeapTest} fills it, and runs this. */
final class VerifyHeapTarget {
    private static final TableName VISITS = TableName.of("visits");
    private static final int BATCH = 500;

    private VerifyHeapTarget() {}

    /** Writes and erases values in a proved and indexed table. A hold keeps one more batch. */
    static void fill(Path directory, int erasures) throws IOException {
        AtomicLong seconds = new AtomicLong(Instant.now().getEpochSecond() - 86_400);
        Options options = Options.defaults()
                .withWalSyncIntervalMillis(1000)
                .withMemtableSizeLimit(2 << 20)
                .withBackgroundErasure(false)
                .withClock(() -> Instant.ofEpochSecond(seconds.get()));
        try (BlockDb db = BlockDb.open(directory, options)) {
            db.createTable(VISITS, TablePolicy.WRITE_ONCE, true);
            db.retention().keep(VISITS, Duration.ofMinutes(30), "");
            db.retention().eraseAfter(VISITS, Duration.ofHours(1), "");
            db.retention().placeHold("case", VISITS, "held".getBytes(UTF_8), "in court", "");
            for (int first = 0; first <= erasures; first += BATCH) {
                WriteBatch batch = new WriteBatch();
                for (int i = first; i < first + BATCH; i++) {
                    String key = (first == 0 ? "held" : "k") + i;
                    batch.put(VISITS, key.getBytes(UTF_8), ("{\"page\":" + i + "}").getBytes(UTF_8));
                }
                db.write(batch);
            }
            seconds.addAndGet(7200);
            assertEquals(erasures, db.retention().eraseDue());
            db.createIndex(VISITS, "pages", "page", "");
            db.buildIndexes((done, total) -> {});
            db.provedTables().set(VISITS, true, "");
            db.provedTables().build(VISITS, (done, total) -> {});
        }
    }

    /** Argument: the directory. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        VerifyReport report = BlockDb.verify(directory, Options.defaults(), (done, total, blocks) -> {});
        System.out.println("valid " + report.valid());
        report.notes().stream()
                .filter(note -> note.contains("checked"))
                .forEach(note -> System.out.println("valid but " + note));
        try (BlockDb db = BlockDb.open(directory, Options.defaults().withReadOnly(true))) {
            ScannedErasures scanned = new ScannedErasures(stateOf(db.engine()).ledger());
            long erased = 0;
            for (long sequence = stateOf(db.engine()).entries() - 1; sequence >= 0; sequence--) {
                erased += scanned.isErased(sequence) ? 1 : 0;
            }
            System.out.println("found " + erased + " erased");
        }
    }
}
