package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BucketMaintenance;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.format.SystemTables;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Ledgers with credentials and erasures, their continuous backup with tiny packs, and a clock that the test moves. */
final class BackupScene implements AutoCloseable {
    static final TableName PEOPLE = TableName.of("people");
    static final Duration LOCK = Duration.ofDays(90);
    static final int LISTED_PACKS = 20;
    static final Path RESTORED = Path.of("/mnt/restored");
    static final CopyProgress QUIET = (done, total) -> {};

    private final AtomicLong micros = new AtomicLong(1_700_000_400_000_000L);
    final InstantSource clock = () -> Instant.ofEpochMilli(micros.get() / 1000);
    final Random random = Seed.random();
    final List<BlockDb> shards = new ArrayList<>();
    final MemoryBucket bucket = new MemoryBucket(clock);
    final MemoryBucket dataDirectory = new MemoryBucket(clock);
    final List<Secret> kept = new ArrayList<>();
    final List<Secret> erased = new ArrayList<>();
    final ContinuousBackup backup;

    private final List<BackupShard> sources = new ArrayList<>();
    private final List<BlockDb> opened = new ArrayList<>();
    private final BucketPolicy policy;
    KeyFile keyFile = KeyFile.NONE;
    private ShardLayout layout;
    private int keys;

    /** An erasable value. Its bytes are random, so that no compression hides them. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Secret(int shard, byte[] key, byte[] bytes, long sequence) {}

    /** A restored directory, with the lines of its list of losses. */
    record Restored(RestoreResult result, MemoryFileSystem files, List<Map<String, String>> lost) {
        List<Map<String, String>> lost(String kind, int shard) {
            return lost.stream()
                    .filter(line ->
                            line.get("lost").equals(kind) && line.get("shard").equals(Integer.toString(shard)))
                    .toList();
        }
    }

    /** What a restore has last told its operator. */
    String lastNote = "";

    BackupScene(int count) throws IOException {
        this(count, LOCK, 1 << 20);
    }

    BackupScene(int count, boolean encrypted) throws IOException {
        this(count, LOCK, 1 << 20, encrypted);
    }

    BackupScene(int count, Duration lock, int packBytes) throws IOException {
        this(count, lock, packBytes, false);
    }

    BackupScene(int count, Duration lock, int packBytes, boolean encrypted) throws IOException {
        keyFile = encrypted ? keyFile.withNewKey(random) : keyFile;
        policy = new BucketPolicy(lock, clock, 2, packBytes, 2, LISTED_PACKS);
        List<VerifierKey> first = new ArrayList<>();
        for (int shard = 0; shard < count; shard++) {
            shards.add(open(Workload.ROOT, options(new MemoryFileSystem())));
            sources.add(shards.get(shard).shardBackups());
            first.add(shards.get(shard).keys().get(0).key());
        }
        for (BlockDb db : shards) {
            if (count > 1) {
                layout = new ShardLayout(1, first);
                db.shard().declare(layout);
            }
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
        }
        Principals principals = shards.get(0).principals();
        principals.createToken(principals.add("root", List.of(), "").id(), "first", 0, "");
        backup = writer(bucket);
    }

    Options options(MemoryFileSystem files) {
        return Workload.options(files, 0)
                .withSegmentSize(1 << 16)
                .withEnvironment(
                        new Environment(files, micros::incrementAndGet, new Random(random.nextLong())::nextBytes));
    }

    BlockDb open(Path directory, Options options) throws IOException {
        opened.add(BlockDb.open(directory, options));
        return opened.get(opened.size() - 1);
    }

    ContinuousBackup writer(Bucket to) throws IOException {
        return writer(to, () -> "original");
    }

    ContinuousBackup writer(Bucket to, BackupHost host) throws IOException {
        return new ContinuousBackup(
                to,
                keyFile.read(),
                policy,
                host,
                sources,
                () -> shards.stream().map(db -> db.snapshot().height()).toList());
    }

    long now() {
        return micros.get();
    }

    void pass(Duration time) {
        micros.addAndGet(time.toMillis() * 1000);
    }

    byte[] newKey(TableName table, int shard) {
        byte[] key;
        do {
            key = ("key-" + keys++).getBytes(UTF_8);
        } while (layout != null && layout.shardOf(table, key) != shard);
        return key;
    }

    /** Writes an ordinary and an erasable value to each ledger. */
    void write() throws IOException {
        for (int shard = 0; shard < shards.size(); shard++) {
            shards.get(shard).put(newKey(TableName.DEFAULT, shard), "paid".getBytes(UTF_8));
            byte[] key = newKey(PEOPLE, shard);
            byte[] value = new byte[24];
            random.nextBytes(value);
            kept.add(new Secret(
                    shard, key, value, shards.get(shard).put(PEOPLE, key, value).sequence()));
        }
    }

    /** Erases the value with an index in {@link #kept}. */
    void erase(int index) throws IOException {
        Secret secret = kept.remove(index);
        shards.get(secret.shard).erase(PEOPLE, secret.key, secret.sequence, "asked", "");
        erased.add(secret);
    }

    /** Writes and uploads some times, with a pause after each. */
    void work(int rounds, Duration pause) throws IOException {
        for (int round = 0; round < rounds; round++) {
            write();
            if (round % 3 == 2) {
                erase(random.nextInt(kept.size()));
            }
            settle(backup);
            pass(pause);
        }
    }

    /** Leaves two final packs whose steps are gone, an interim pack beside its steps, and one step after it. */
    BackupScene withAllKindsOfObjects() throws IOException {
        work(8, Duration.ofMinutes(11));
        pass(LOCK.plusDays(1));
        settle(backup);
        work(3, Duration.ofSeconds(1));
        assertEquals(
                List.of(2, 1, 3),
                Stream.of("packs/final/", "packs/interim/", "steps/")
                        .map(prefix -> bucket.names(prefix).size())
                        .toList());
        return this;
    }

    /** Does all that a server would do now. */
    void settle(ContinuousBackup writer) throws IOException {
        assertTrue(writer.copy());
        BucketMaintenance work = writer.maintenance();
        for (int steps = 0;
                List.of(work.erase(true), work.renewLocks(), work.pack(dataDirectory))
                        .contains(true);
                steps++) {
            assertTrue(steps < 1000, () -> "the work does not end: " + work.damage());
        }
    }

    /** Whether a restore has made a database. Demands that one that has not is refused, or has left nothing. */
    static boolean isRestored(MemoryFileSystem files, Path directory) throws IOException {
        if (!files.exists(directory) || files.list(directory).isEmpty()) {
            return false;
        }
        try {
            BlockDb.open(
                            directory,
                            Workload.options(files.processCrashClone(), 0).withReadOnly(true))
                    .close();
            return true;
        } catch (NotADatabaseException unfinished) {
            assertThrows(NotADatabaseException.class, () -> BlockDb.open(directory, Workload.options(files, 0)));
            return false;
        }
    }

    /** Gives the data directory a time stamp of the newest block of a shard, and returns its name. */
    String stamp(int shard) throws IOException {
        Checkpoint checkpoint = shards.get(shard).checkpoint();
        String name = "anchors/%s/stamps/%016d".formatted(checkpoint.origin().ledgerId(), checkpoint.treeSize());
        dataDirectory.put(name, stampOf(checkpoint));
        return name;
    }

    static byte[] stampOf(Checkpoint checkpoint) {
        return ("blockdb anchored 1\nstamp authority 0123456789abcdef 1 " + "AAAA".repeat(50) + "\n\n"
                        + checkpoint.note())
                .getBytes(UTF_8);
    }

    List<CheckpointVerifier> trusted() throws IOException {
        List<CheckpointVerifier> trusted = new ArrayList<>();
        for (BlockDb db : shards) {
            trusted.add(new CheckpointVerifier(
                    List.of(new Signer(List.of(db.keys().get(0).key()))), 1));
        }
        return trusted;
    }

    List<Long> blocks() {
        return shards.stream().map(db -> db.snapshot().height() + 1).toList();
    }

    static List<Long> blocks(BucketReport report) {
        return report.ledgers().stream().map(RestoreReport::blocks).toList();
    }

    /** Demands that a bucket has all blocks, signed, and no version with an erased value. */
    void assertWhole(MemoryBucket in) throws IOException {
        assertEquals(blocks(), blocks(verify(in)));
        erased.forEach(secret -> assertEquals(List.of(), in.having(secret.bytes, keyFile)));
    }

    BucketReport verify(Bucket in) throws IOException {
        return ContinuousBackup.verify(in, keyFile.read(), trusted(), QUIET, note -> {});
    }

    /** The names of the objects that a restore reads. */
    Set<String> objectsOfARestore() throws IOException {
        Set<String> read = new ConcurrentSkipListSet<>();
        MemoryBucket watched = bucket.copy();
        watched.hook((verb, name) -> {
            if (verb.equals("get")) {
                read.add(name);
            }
        });
        restore(watched, RestoreRequest.Mode.STRICT);
        read.retainAll(bucket.names(""));
        return read;
    }

    Restored restore(Bucket from, RestoreRequest.Mode mode) throws IOException {
        return restore(from, new MemoryFileSystem(), new RestoreRequest(trusted(), null, null, mode));
    }

    Restored restore(Bucket from, MemoryFileSystem files, RestoreRequest request) throws IOException {
        RestoreResult result = ContinuousBackup.restore(
                from, keyFile.read(), RESTORED, options(files), request, QUIET, note -> lastNote = note);
        List<Map<String, String>> lost = new ArrayList<>();
        Path list = RESTORED.resolve(RestoreResult.LOST);
        for (String line : files.exists(list)
                ? new String(files.content(list), UTF_8).lines().toList()
                : List.<String>of()) {
            lost.add(SystemTables.parse(line.getBytes(UTF_8)));
        }
        assertEquals(result.isReadOnly(), files.exists(RESTORED.resolve("PAST")));
        return new Restored(result, files, lost);
    }

    /** Demands that every entry and value of the ledgers is either restored or listed as lost, and never both. */
    void assertExact(Restored restored) throws IOException {
        for (int shard = 0; shard < shards.size(); shard++) {
            long entries = restored.result.report().ledgers().get(shard).entries();
            List<Long> listed = new ArrayList<>(sequences(restored.lost("entry", shard)));
            for (Map<String, String> line : restored.lost("blocks", shard)) {
                LongStream.rangeClosed(
                                Long.parseLong(line.get("first_sequence")), Long.parseLong(line.get("last_sequence")))
                        .forEach(listed::add);
            }
            Collections.sort(listed);
            assertEquals(
                    LongStream.range(entries, shards.get(shard).stats().entries())
                            .boxed()
                            .toList(),
                    listed);
            Path place = shard == 0 ? RESTORED : RESTORED.resolve("shards/" + shard);
            try (BlockDb db = BlockDb.open(place, options(restored.files).withReadOnly(true))) {
                assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
                assertValues(restored, shard, entries, db);
            }
        }
    }

    private void assertValues(Restored restored, int shard, long entries, BlockDb db) throws IOException {
        List<Long> lost = sequences(restored.lost("value", shard));
        for (Secret secret : Stream.concat(kept.stream(), erased.stream()).toList()) {
            if (secret.shard != shard) {
                continue;
            }
            if (secret.sequence >= entries) {
                assertNull(db.get(PEOPLE, secret.key));
            } else if (erased.contains(secret) || lost.contains(secret.sequence)) {
                assertThrows(ErasedException.class, () -> db.get(PEOPLE, secret.key));
            } else {
                assertArrayEquals(secret.bytes, db.get(PEOPLE, secret.key));
            }
            if (erased.contains(secret) && restored.lost("blocks", shard).isEmpty()) {
                assertFalse(lost.contains(secret.sequence), "an erased value is no loss");
            }
        }
    }

    private static List<Long> sequences(List<Map<String, String>> lines) {
        return lines.stream().map(line -> Long.valueOf(line.get("sequence"))).toList();
    }

    @Override
    public void close() throws IOException {
        for (BlockDb db : opened) {
            db.close();
        }
    }
}
