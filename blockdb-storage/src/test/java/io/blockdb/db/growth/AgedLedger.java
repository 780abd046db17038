package io.blockdb.db.growth;

import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A database that does the same work every day, and its continuous backup. Visits have two indexes, and are erased after three
 * days, except under a hold. Accounts are proved. Jobs pass through a queue. Five users with a unique index never change.
 */
final class AgedLedger implements AutoCloseable {
    static final TableName VISITS = TableName.of("visits");
    static final TableName ACCOUNTS = TableName.of("accounts");
    static final TableName JOBS = TableName.of("jobs");
    static final TableName USERS = TableName.of("users");
    static final int VISITS_A_DAY = 300;
    static final int KEPT_DAYS = 3;

    private static final int ACCOUNTS_A_DAY = 50;
    private static final int JOBS_A_DAY = 50;
    private static final int BATCH = 25;

    final MemoryFileSystem files = new MemoryFileSystem();
    private final AtomicLong micros = new AtomicLong(EngineFixture.BEGIN);
    private final InstantSource clock = () -> Instant.ofEpochMilli(micros.get() / 1000);
    final MemoryBucket bucket = new MemoryBucket(clock);
    private final MemoryBucket dataDirectory = new MemoryBucket(clock);
    private final Random random = new Random(1);

    /** Null while it is closed. */
    BlockDb db;

    private ContinuousBackup backup;
    private int days;

    AgedLedger() throws IOException {
        open();
        for (TableName table : List.of(VISITS, ACCOUNTS, JOBS, USERS)) {
            db.createTable(table, TablePolicy.VERSIONED, table.equals(VISITS) || table.equals(USERS));
        }
        db.createIndex(VISITS, "by_day", "day", "");
        db.createIndex(VISITS, "by_visitor", "visitor", "");
        db.retention().eraseAfter(VISITS, Duration.ofDays(KEPT_DAYS), "");
        db.retention().placeHold("case", VISITS, bytes(name(0, 0).substring(0, 9)), "court order", "");
        db.provedTables().set(ACCOUNTS, true, "");
        db.createUniqueIndex(USERS, "by_mail", "mail", "");
        for (int user = 0; user < 5; user++) {
            db.put(USERS, bytes("user" + user), user(user));
        }
    }

    /** The key of a record. Keys are sorted by day and number. */
    static String name(int day, int number) {
        return "%05d/%04d".formatted(day, number);
    }

    static byte[] user(int number) {
        return bytes("{\"mail\":\"" + number + "@example.org\"}");
    }

    /** Small files and caches, so that a small ledger has many segments and several levels of SSTables. */
    Options options(MemoryFileSystem on) {
        Options options = EngineFixture.options(on);
        return options.withSegmentSize(256 << 10)
                .withPacking(Packing.OFF)
                .withMemtableSizeLimit(256 << 10)
                .withSstableSize(128 << 10)
                .withPageCacheSize(256 << 10)
                .withOpenSegmentsMax(2)
                .withScrubBytesPerSecond(0)
                .withRootPauseMillis(0)
                .withBackgroundErasure(false)
                .withEnvironment(new Environment(
                        on, micros::incrementAndGet, options.environment().randomness()));
    }

    void open() throws IOException {
        BlockDb opened = BlockDb.open(EngineFixture.ROOT, options(files));
        db = opened;
        backup = new ContinuousBackup(
                bucket,
                new BucketPolicy(Duration.ofDays(2), clock, 2, 64 << 10, 2, 5),
                () -> "aged",
                List.of(opened.shardBackups()),
                () -> List.of(opened.snapshot().height()));
    }

    /** The number of days that are over. */
    int days() {
        return days;
    }

    /** Writes the records of a day, erases what is due, and copies both to the backup. */
    void passDay() throws IOException {
        for (int first = 0; first < VISITS_A_DAY; first += BATCH) {
            WriteBatch batch = new WriteBatch();
            for (int number = first; number < first + BATCH; number++) {
                batch.put(VISITS, bytes(name(days, number)), record(number));
            }
            db.write(batch);
        }
        WriteBatch accounts = new WriteBatch();
        for (int number = 0; number < ACCOUNTS_A_DAY; number++) {
            accounts.put(ACCOUNTS, bytes(name(days, number)), record(number));
        }
        db.write(accounts);
        WriteBatch added = new WriteBatch();
        WriteBatch done = new WriteBatch();
        for (int number = 0; number < JOBS_A_DAY; number++) {
            added.put(JOBS, bytes(name(days, number)), bytes("job"));
            done.delete(JOBS, bytes(name(days, number)));
        }
        db.write(added);
        db.write(done);
        days++;
        micros.addAndGet(EngineFixture.DAY);
        long unused = db.retention().eraseDue();
        db.provedTables().build(ACCOUNTS, BackupScene.QUIET);
        assertTrue(backup.copy());
        while (backup.maintenance().erase(true)) {
            assertNull(backup.maintenance().damage());
        }
        new Quiet(db).await();
    }

    private byte[] record(int number) {
        byte[] text = new byte[150];
        random.nextBytes(text);
        return bytes("{\"day\":%d,\"visitor\":%d,\"text\":\"%s\"}"
                .formatted(days, number, Base64.getEncoder().encodeToString(text)));
    }

    /** Packs the day's objects. The rest is a job over the whole backup: each pack is read and locked again from time to time. */
    void maintainBackup() throws IOException {
        var work = backup.maintenance();
        while (List.of(work.renewLocks(), work.pack(dataDirectory)).contains(true)) {
            assertNull(work.damage());
        }
    }

    @Override
    public void close() throws IOException {
        if (db != null) {
            db.close();
        }
        db = null;
        backup = null;
    }
}
