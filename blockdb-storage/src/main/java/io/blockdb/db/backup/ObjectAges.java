package io.blockdb.db.backup;

import io.blockdb.bucket.Bucket.Version;
import io.blockdb.db.copies.BucketPolicy;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Estimates the age of backup objects. It normally uses the timestamp of an object's newest block, which needs no
 * request to the bucket. Block timestamps never decrease, so they can lie in the future after a clock was set back. In
 * that case it uses the upload time or, for a directory, the time of the first call.
 *
 * <p>Confined to the maintenance thread.
 */
final class ObjectAges {
    private static final int REMEMBERED_MAX = 1000;

    private final BucketObjects objects;
    private final BucketPolicy policy;
    private final Map<String, Instant> uploadTimes = new HashMap<>();

    ObjectAges(BucketObjects objects, BucketPolicy policy) {
        this.objects = objects;
        this.policy = policy;
    }

    /**
     * Returns whether the named object is at least {@code age} old.
     *
     * @param blockTime the timestamp of the object's newest block, in microseconds since the epoch
     */
    boolean isOlder(String name, long blockTime, Duration age) throws IOException {
        Instant now = policy.clock().instant();
        Instant time = uploadTimes.get(name);
        if (time == null && blockTime / 1000 > now.toEpochMilli()) {
            time = objects.readableVersions(name, "", 1).stream()
                    .map(Version::time)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(now);
        }
        if (time == null) {
            return now.toEpochMilli() - blockTime / 1000 >= age.toMillis();
        }
        if (uploadTimes.size() > REMEMBERED_MAX) {
            uploadTimes
                    .values()
                    .removeIf(old ->
                            old.plus(BucketPolicy.MERGE_AGE.multipliedBy(2)).isBefore(now));
        }
        uploadTimes.put(name, time.isAfter(now) ? now : time);
        return !time.plus(age).isAfter(now);
    }
}
