package io.blockdb.bucket;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.BucketReport;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.FaultyProxy;
import io.blockdb.testing.FaultyProxy.Fault;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a bucket of an S3 server does. */
abstract class S3Contract extends BucketContract {
    abstract S3Server server() throws Exception;

    @Override
    Bucket newBucket() throws Exception {
        return Buckets.open(server().url(server().newBucket(false), "Zürich 1+1/db"), S3Server.VARIABLES);
    }

    Bucket behind(FaultyProxy proxy, String options) throws Exception {
        String url = "s3://" + server().newBucket(true) + "?endpoint=http://127.0.0.1:" + proxy.port() + options;
        return Buckets.open(url, S3Server.VARIABLES);
    }

    @Test
    void listsABucketWithVersionsAlike() throws Exception {
        checkListings(Buckets.open(server().url(server().newBucket(true), "p"), S3Server.VARIABLES));
    }

    @Test
    void findsAndDeletesHiddenVersions() throws Exception {
        String name = server().newBucket(true);
        Bucket bucket = Buckets.open(server().url(name, "p"), S3Server.VARIABLES);
        bucket.put("a", bytes("first"));
        server().overwrite(name, "p/a", bytes("second"));
        server().hide(name, "p/a");
        assertNull(bucket.get("a", 10));
        assertEquals(List.of(), bucket.list("", "", 10));
        List<Bucket.Version> versions = versions(bucket, "");
        assertEquals(
                List.of(true, false, false),
                versions.stream().map(Bucket.Version::deleteMarker).toList());
        assertEquals(
                List.of(true, false, false),
                versions.stream().map(Bucket.Version::latest).toList());
        assertArrayEquals(bytes("first"), bucket.get("a", versions.get(2).id(), 10));
        bucket.delete("a");
        assertEquals(List.of(), versions(bucket, ""));
    }

    @Test
    void aLockProtectsItsVersion() throws Exception {
        Bucket bucket = Buckets.open(server().url(server().newBucket(true), ""), S3Server.VARIABLES);
        Instant until = Instant.now().plusSeconds(3600);
        assertTrue(bucket.put("a", bytes("kept"), until));
        assertFalse(bucket.put("a", bytes("other"), until));
        assertThrows(Bucket.RefusedException.class, () -> bucket.delete("a"));
        assertArrayEquals(bytes("kept"), bucket.get("a", 10));
        assertThrows(Bucket.RefusedException.class, () -> newBucket().put("a", bytes(""), until));

        String id = versions(bucket, "a").get(0).id();
        assertEquals(
                until.truncatedTo(ChronoUnit.SECONDS), bucket.read("a", id, 10).lockedUntil());
        assertNull(bucket.read("a", id, 3).bytes());
        bucket.put("b", bytes("open"));
        assertNull(bucket.read("b", null, 10).lockedUntil());
    }

    @Test
    void listsTheVersionsAfterAName() throws Exception {
        Bucket bucket = Buckets.open(server().url(server().newBucket(true), "p"), S3Server.VARIABLES);
        for (String name : List.of("d/1-a", "d/2-a", "d/2-b", "d/3-a", "e/4-a")) {
            bucket.put(name, bytes("v"));
        }
        List<String> names = new ArrayList<>();
        bucket.versions("d/", "d/2", version -> names.add(version.name()));
        assertEquals(List.of("d/2-a", "d/2-b", "d/3-a"), names.stream().sorted().toList());
    }

    @Test
    void aMissingBucketOrWrongKeyIsNotAMissingObject() throws Exception {
        Bucket missing = Buckets.open(server().url("missing", "p"), S3Server.VARIABLES);
        assertTrue(assertThrows(IOException.class, () -> missing.get("a", 10))
                .getMessage()
                .contains("NoSuchBucket"));
        Bucket foreign = Buckets.open(
                server().url(server().newBucket(false), "p"),
                Map.of("AWS_ACCESS_KEY_ID", "other", "AWS_SECRET_ACCESS_KEY", "hush"));
        Bucket.RefusedException refusal = assertThrows(Bucket.RefusedException.class, () -> foreign.get("a", 10));
        assertFalse(refusal.isDenied());
        String message = refusal.getMessage();
        assertTrue(message.contains("403") && !message.contains("hush"), message);
    }

    @Test
    @Tag("gate")
    void takesAContinuousBackupAndItsErasures() throws Exception {
        Bucket bucket = Buckets.open(server().url(server().newBucket(true), "a b+c"), S3Server.VARIABLES);
        TableName people = TableName.of("people");
        try (BlockDb db = BlockDb.open(
                Path.of("/db"),
                Options.defaults()
                        .withDiskReserve(0)
                        .withEnvironment(new Environment(new MemoryFileSystem(), () -> 1, Seed.random()::nextBytes)))) {
            db.createTable(people, TablePolicy.VERSIONED, true);
            long old = -1;
            for (int round = 0; round < 3; round++) {
                // The sequences pass a thousand, where the names of objects get another directory.
                WriteBatch batch = new WriteBatch();
                for (int i = 0; i < 400; i++) {
                    batch.put(people, bytes("key" + i), bytes("value"));
                }
                long first = db.write(batch).sequence();
                if (old >= 0) {
                    db.erase(people, bytes("key0"), old, "asked", "");
                }
                old = first;
                ContinuousBackup backup = new ContinuousBackup(
                        bucket,
                        Duration.ofHours(1),
                        List.of(db.shardBackups()),
                        () -> List.of(db.snapshot().height()));
                assertTrue(backup.copy());
                backup.erase();
            }
            BucketReport report = ContinuousBackup.verify(bucket, List.of(), (done, total) -> {});
            assertEquals(db.stats().blocks(), report.ledgers().get(0).checkpointSize());
            assertEquals(0, report.erasedKept());
            assertEquals(3, versions(bucket, "values/0/").size());
        }
    }

    @Test
    void aWriteThatFailsOnceIsStoredOnce() throws Exception {
        try (FaultyProxy proxy = new FaultyProxy(server().port())) {
            Bucket bucket = behind(proxy, "");
            Queue<Fault> faults = new ConcurrentLinkedQueue<>();
            proxy.decide(request -> faults.isEmpty() ? Fault.NONE : faults.remove());
            for (Fault fault : List.of(Fault.UNAVAILABLE, Fault.HALF_REQUEST, Fault.LOST_ANSWER)) {
                faults.add(fault);
                assertTrue(bucket.put(fault.name(), bytes("the whole content")));
                assertArrayEquals(bytes("the whole content"), bucket.get(fault.name(), 100));
                assertEquals(1, versions(bucket, fault.name()).size());
            }
            for (Fault lasting : List.of(Fault.UNAVAILABLE, Fault.LOST_ANSWER)) {
                proxy.decide(request -> lasting);
                assertThrows(Bucket.UnavailableException.class, () -> bucket.get("a", 100));
            }
        }
    }

    @Test
    void aLockOnlyGrowsAndOutlastsABatchOfDeletes() throws Exception {
        Bucket bucket = Buckets.open(server().url(server().newBucket(true), "p"), S3Server.VARIABLES);
        assertNull(bucket.selfTest("values/"));
        Instant until = Instant.now().plusSeconds(7200).truncatedTo(ChronoUnit.SECONDS);
        bucket.put("a", bytes("kept"), until.minusSeconds(3600));
        bucket.put("b", bytes("open"));
        bucket.renewLock("a", null, until);
        bucket.renewLock("a", bucket.versionsOf("a").get(0).id(), until.minusSeconds(60));
        assertEquals(until, bucket.read("a", null, 0).lockedUntil());
        assertThrows(Bucket.RefusedException.class, () -> bucket.renewLock("c", null, until));
        assertEquals(bucket.versionsOf("a"), bucket.deleteVersions(versions(bucket, "")));
        assertEquals(List.of("a"), bucket.list("", "", 10));
    }
}
