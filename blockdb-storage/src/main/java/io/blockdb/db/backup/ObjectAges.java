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
 * Says how old objects are. The time of their blocks tells that without a request. But after a clock was ahead, all new
 * blocks have a time in the future. Then the time of the upload counts, or in a directory the first time that it was
 * asked for.
 *
 * <p>Threading: one thread.
 */
final class ObjectAges {
    private static final int REMEMBERED_MAX = 1000;

    private final BucketObjects objects;
    private final BucketPolicy policy;
    private final Map<String, Instant> written = new HashMap<>();

    ObjectAges(BucketObjects objects, BucketPolicy policy) {
        this.objects = objects;
        this.policy = policy;
    }

    /** @param blockTime of the newest block in the object, in microseconds since the Unix epoch */
    boolean isOlder(String name, long blockTime, Duration age) throws IOException {
        Instant now = policy.clock().instant();
        Instant time = written.get(name);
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
        if (written.size() > REMEMBERED_MAX) {
            written.values()
                    .removeIf(old ->
                            old.plus(BucketPolicy.MERGE_AGE.multipliedBy(2)).isBefore(now));
        }
        written.put(name, time.isAfter(now) ? now : time);
        return !time.plus(age).isAfter(now);
    }
}
