package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.copies.BucketMaintenance;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.io.Environment;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.Seaweed;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the real ledger, writer and packer on a simulated clock, with a locked bucket in memory. Values have 100 random bytes,
 * and every tenth is erasable. Each hour adds a time stamp, and erases a value of half the ledger's age.
 *
 * <p>A pack keeps only one restore point for ten minutes. So the simulation uploads every 500 seconds, and packs when a server
 * would have 1,000 steps. Only the steps after the last pack, which a restore reads, are uploaded every two seconds.
 */
@Tag("soak")
class BackupGrowthTest {
    private static final int DAYS = Integer.getInteger("blockdb.backup.days", 3);
    private static final int ROUNDS = Integer.getInteger("blockdb.backup.rounds", 2);
    private static final int DAY = 86_400;
    private static final int UPLOAD_SECONDS = 500;
    private static final BucketPolicy SERVER = BucketPolicy.of(Duration.ofDays(365));

    private final AtomicLong second = new AtomicLong();
    private final InstantSource clock = () -> Instant.ofEpochSecond(1_700_000_400L + second.get());
    private final MemoryBucket bucket = new MemoryBucket(clock);
    private final MemoryBucket stamps = new MemoryBucket(clock);
    private final Random random = Seed.random();

    @TempDir
    Path temp;

    private final List<Long> erasable = new ArrayList<>();
    private BlockDb db;
    private boolean signs = true;

    /** Saves the time of syncing and signing. A point that is not signed has the checkpoint before, and so the same size. */
    private final class QuickShard implements BackupShard {
        @Override
        public List<byte[]> syncedFrames(long from, long end) throws IOException {
            return db.shardBackups().frames(from, end);
        }

        @Override
        public BackupSource.Signed sign(long blocks) throws IOException {
            return signs ? db.shardBackups().sign(blocks) : new BackupSource.Signed(null, "not now");
        }
    }

    @BeforeEach
    void open() throws IOException {
        db = BlockDb.open(
                temp.resolve("data"),
                Options.defaults()
                        .withWalSyncIntervalMillis(10_000)
                        .withEnvironment(new Environment(
                                Environment.system().fileSystem(), () -> clock.millis() * 1000, random::nextBytes)));
        db.createTable(BackupScene.PEOPLE, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    /**
     * Has a hundredth of the puts, and packs of a hundredth of the size. Restore points and erasures are not scaled, so they fill
     * packs sooner than in a server. One interim pack stands for four.
     */
    @Test
    void aYearAddsFewObjects() throws IOException {
        simulate(365 * DAY, 100, 4, SERVER.packSteps() - 1);
        int read = objectsThatARestoreReads().size();
        int lasting = count("packs/final/") + count("values/packs/final/") + count("stamps/");
        System.out.printf(
                "a year: a restore reads %d objects; %d stay for ever, with %d final packs; the bucket has %d%n",
                read, lasting, count("packs/final/"), count(""));
        assertTrue(read < 10_000 && lasting < 2000);
        Instant longAgo = clock.instant().minus(Duration.ofDays(40));
        List<String> old = new ArrayList<>();
        bucket.versions("", version -> {
            if (version.time().isBefore(longAgo) && !version.name().matches("(values/)?packs/final/.*|stamps/.*")) {
                old.add(version.name());
            }
        });
        assertTrue(old.size() < 10, () -> "only the mark and the first upload may stay, but found " + old);
    }

    /** Prints the times, and does not judge them. */
    @Test
    void restoresFromS3AndFromACopyInASmallHeap() throws Exception {
        simulate(DAYS * DAY, 1, 1, DAYS * DAY / 2 % SERVER.packSteps());
        db.backup(temp.resolve("copy"), new BackupOptions(false, false), BackupScene.QUIET);
        String url = Seaweed.shared().url(Seaweed.shared().newBucket(true), "db");
        Bucket s3 = Buckets.open(url, S3Server.VARIABLES);
        Set<String> read = objectsThatARestoreReads();
        for (String name : read) {
            assertTrue(s3.put(name, bucket.get(name, Integer.MAX_VALUE)));
        }
        System.out.printf(
                "%d days: %d entries in %d objects%n", DAYS, db.stats().entries(), read.size());
        for (int round = 0; round < ROUNDS; round++) {
            double fromS3 = restoreInSmallHeap(url, temp.resolve("from-s3-" + round));
            double fromCopy = restoreInSmallHeap(temp.resolve("copy").toString(), temp.resolve("from-copy-" + round));
            System.out.printf("speed from S3, relative to a copy: %.2f%n", fromCopy / fromS3);
        }
    }

    private int count(String prefix) {
        return bucket.names(prefix).size();
    }

    /** A check reads what a restore reads, with more restore points and without the stamps. */
    private Set<String> objectsThatARestoreReads() throws IOException {
        Set<String> read = ConcurrentHashMap.newKeySet();
        bucket.hook((verb, name) -> read.add(verb.equals("get") ? name : "CONTINUOUS"));
        assertEquals(
                List.of(db.stats().blocks()),
                BackupScene.blocks(ContinuousBackup.verify(bucket, List.of(), BackupScene.QUIET)));
        bucket.unhook();
        read.addAll(bucket.names("anchors/"));
        read.addAll(bucket.names("stamps/"));
        return read;
    }

    /**
     * @param scale divides the rate of puts and the size of a pack
     * @param joined how many interim packs of a server one stands for
     * @param looseSteps how many steps follow the last pack
     */
    private void simulate(int seconds, int scale, int joined, int looseSteps) throws IOException {
        ContinuousBackup backup = new ContinuousBackup(
                bucket,
                new BucketPolicy(SERVER.lock(), clock, 1, SERVER.packBytes() / scale, SERVER.mergeCount() / joined),
                () -> "simulation",
                List.of(new QuickShard()),
                () -> List.of(db.snapshot().height()));
        int packSeconds = 2 * SERVER.packSteps() * joined;
        int packed = seconds - seconds % packSeconds;
        for (int now = 0; now <= packed; now += scale) {
            write(now, now / scale % 10 == 0);
            signs = now % DAY == 0;
            boolean more = now % UPLOAD_SECONDS == 0 && backup.copy() && now % packSeconds == 0;
            for (BucketMaintenance work = backup.maintenance(); more; ) {
                more = work.erase(true) || work.renewLocks() || work.pack(stamps);
            }
        }
        for (int put = 1; put <= 2 * looseSteps; put++) {
            write(packed + put, put % 10 == 0);
            signs = put == 2 * looseSteps;
            assertTrue(put % 2 == 1 || backup.copy());
        }
    }

    private void write(int now, boolean salted) throws IOException {
        second.set(now);
        byte[] value = new byte[100];
        random.nextBytes(value);
        Commit commit = db.put(salted ? BackupScene.PEOPLE : TableName.DEFAULT, key(now), value);
        if (now % 2000 == 0) {
            erasable.add(commit.sequence());
        }
        if (now % 3600 == 0) {
            int hour = now / 3600;
            db.erase(BackupScene.PEOPLE, key(hour * 2000), erasable.get(hour), "asked", "");
            stamps.put(
                    "anchors/%s/stamps/%016d"
                            .formatted(db.keys().get(0).key().origin().ledgerId(), commit.height()),
                    new byte[5000]);
        }
    }

    private static byte[] key(int number) {
        return ("invoice-" + number).getBytes(UTF_8);
    }

    /** Returns the nanoseconds that it took. */
    private static long restoreInSmallHeap(String from, Path to) throws Exception {
        long begin = System.nanoTime();
        Process restore = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-Daws.disableEc2Metadata=true",
                        "-cp",
                        System.getProperty("java.class.path"),
                        BackupGrowthTest.class.getName(),
                        from,
                        to.toString())
                .redirectErrorStream(true)
                .start();
        System.out.print(new String(restore.getInputStream().readAllBytes(), UTF_8));
        assertEquals(0, restore.waitFor());
        return System.nanoTime() - begin;
    }

    public static void main(String[] arguments) throws IOException {
        long begin = System.nanoTime();
        Path to = Path.of(arguments[1]);
        Options small = Options.defaults().withMemtableSizeLimit(16 << 20).withPageCacheSize(8 << 20);
        if (Buckets.isUrl(arguments[0])) {
            ContinuousBackup.restore(
                    Buckets.open(arguments[0], S3Server.VARIABLES),
                    to,
                    small,
                    List.of(),
                    null,
                    null,
                    BackupScene.QUIET);
        } else {
            Restore.restore(Path.of(arguments[0]), to, small, null, BackupScene.QUIET);
        }
        System.out.printf(
                "%s: %d ms, and %d ms of the processor%n",
                to.getFileName(),
                (System.nanoTime() - begin) / 1_000_000,
                ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis());
    }
}
