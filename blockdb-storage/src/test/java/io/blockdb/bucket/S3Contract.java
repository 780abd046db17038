package io.blockdb.bucket;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.FaultyProxy;
import io.blockdb.testing.FaultyProxy.Fault;
import io.blockdb.testing.S3Server;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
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
        String message = assertThrows(Bucket.RefusedException.class, () -> foreign.get("a", 10))
                .getMessage();
        assertTrue(message.contains("403") && !message.contains("hush"), message);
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
        }
    }
}
