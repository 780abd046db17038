package io.blockdb.server.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.BucketLocations;
import io.blockdb.bucket.Buckets;
import org.jspecify.annotations.Nullable;

/**
 * The configured backup, as it is compared with the URLs in the data directory's files and in other members' messages.
 *
 * @param bucket null if no backup is configured
 */
record BackupAddress(@Nullable Bucket bucket) {
    /** As the settings spell it; empty without a backup. */
    String url() {
        return bucket == null ? "" : bucket.url();
    }

    /** As {@link Bucket#location}; empty without a backup. It reads the file system. */
    String location() {
        return bucket == null ? "" : bucket.location();
    }

    /** Whether a URL or a location means this backup. */
    boolean matches(String urlOrLocation) {
        return matches(urlOrLocation, urlOrLocation);
    }

    /**
     * Whether a stored URL, with the location that it had at that time, means this backup. A path does so even if it is
     * a link that now leads elsewhere: taking it for a new backup would discard what is known about the old one.
     */
    boolean matches(String storedUrl, String storedLocation) {
        if (!Buckets.isUrl(url()) && BucketLocations.areSame(storedUrl, url())) {
            return true;
        }
        return !storedLocation.isEmpty() && BucketLocations.areSame(storedLocation, location());
    }
}
