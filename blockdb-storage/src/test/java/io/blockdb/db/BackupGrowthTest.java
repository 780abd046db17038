package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.copies.BucketMaintenance;
import io.blockdb.db.copies.BucketPolicy;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates days of one put a second with the policy of a server, and projects the objects of a year. Then it restores
 * from SeaweedFS and from a copy, each with a heap of 128 MB. It prints the times, and does not judge them.
 */
@Tag("soak")
class BackupGrowthTest {
    private static final int DAYS = Integer.getInteger("blockdb.backup.days", 8);

    private final AtomicLong second = new AtomicLong(1_700_000_400L);
    private final InstantSource clock = () -> Instant.ofEpochSecond(second.get());
    private final MemoryBucket bucket = new MemoryBucket(clock);
    private final MemoryBucket stamps = new MemoryBucket(clock);
    private final Random random = Seed.random();

    @TempDir
    Path temp;

    /** Saves the time of syncing and signing for all but one upload in ten minutes. */
    private record QuickShard(ShardBackups shard, AtomicLong second) implements BackupShard {
        @Override
        public List<byte[]> syncedFrames(long from, long end) throws IOException {
            return shard.frames(from, end);
        }

        @Override
        public BackupSource.Signed sign(long blocks) throws IOException {
            return second.get() % 600 == 0 ? shard.sign(blocks) : new BackupSource.Signed(null, "not now");
        }
    }

    @Test
    void aYearAddsFewObjectsAndRestoresInASmallHeap() throws Exception {
        Options options = Options.defaults()
                .withWalSyncIntervalMillis(10_000)
                .withEnvironment(new Environment(
                        Environment.system().fileSystem(), () -> second.get() * 1_000_000, random::nextBytes));
        try (BlockDb db = BlockDb.open(temp.resolve("data"), options)) {
            simulate(db);
            db.backup(temp.resolve("copy"), new BackupOptions(false, false), BackupScene.QUIET);
        }
        Set<String> read = ConcurrentHashMap.newKeySet();
        bucket.hook((verb, name) -> read.add(verb.equals("get") ? name : "CONTINUOUS"));
        ContinuousBackup.verify(bucket, List.of(), BackupScene.QUIET);
        bucket.unhook();
        read.addAll(bucket.names("anchors/"));
        read.addAll(bucket.names("stamps/"));
        List<String> packs = bucket.names("packs/final/");
        long packedSteps = Long.parseLong(packs.get(packs.size() - 1).split("-", -1)[1]);
        long perYear = 2L * packs.size() * 365 * 43_200 / packedSteps + 365 * 24 / 500;
        System.out.printf(
                "%d days: %d objects, %d read, %d final packs, %d more objects a year%n",
                DAYS, bucket.names("").size(), read.size(), packs.size(), perYear);
        assertTrue(perYear < 2000 && read.size() + perYear < 10_000);
        assertTrue(bucket.names("steps/").size() < 2 * 43_200, "steps go a day after the end of their pack");

        String url = Seaweed.shared().url(Seaweed.shared().newBucket(true), "db");
        Bucket s3 = Buckets.open(url, S3Server.VARIABLES);
        for (String name : read) {
            byte[] object = bucket.get(name, Integer.MAX_VALUE);
            assertTrue(object == null || s3.put(name, object));
        }
        for (int round = 0; round < 2; round++) {
            restoreInSmallHeap(url, temp.resolve("from-s3-" + round));
            restoreInSmallHeap(temp.resolve("copy").toString(), temp.resolve("from-copy-" + round));
        }
    }

    /** Every tenth value is erasable. Each hour has a time stamp, and erases a value of half the ledger's age. */
    private void simulate(BlockDb db) throws IOException {
        BucketPolicy usual = BucketPolicy.of(Duration.ofDays(365));
        ContinuousBackup backup = new ContinuousBackup(
                bucket,
                new BucketPolicy(usual.lock(), clock, usual.packSteps(), usual.packBytes(), usual.mergeCount()),
                () -> "simulation",
                List.of(new QuickShard(db.shardBackups(), second)),
                () -> List.of(db.snapshot().height()));
        db.createTable(BackupScene.PEOPLE, TablePolicy.VERSIONED, true);
        List<Long> erasable = new ArrayList<>();
        for (int put = 1; put <= DAYS * 86_400; put++) {
            second.incrementAndGet();
            byte[] value = new byte[100];
            random.nextBytes(value);
            Commit commit = db.put(put % 10 == 0 ? BackupScene.PEOPLE : TableName.DEFAULT, key(put), value);
            if (put % 1800 == 0) {
                erasable.add(commit.sequence());
            }
            if (put % 3600 == 0) {
                db.erase(BackupScene.PEOPLE, key(put / 2), erasable.get(put / 3600 - 1), "asked", "");
                stamps.put(
                        "anchors/%s/stamps/%016d"
                                .formatted(db.keys().get(0).key().origin().ledgerId(), put),
                        new byte[5000]);
            }
            boolean more = put % 2 == 0 && backup.copy();
            for (BucketMaintenance work = backup.maintenance(); more; ) {
                more = work.erase(false) || work.renewLocks() || work.pack(stamps);
            }
        }
    }

    private static byte[] key(int number) {
        return ("invoice-" + number).getBytes(UTF_8);
    }

    private static void restoreInSmallHeap(String from, Path to) throws Exception {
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
