package io.blockdb.server.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.BucketLocations;
import io.blockdb.bucket.Buckets;
import org.jspecify.annotations.Nullable;

/**
 * The address of the configured continuous backup. It decides whether a URL stored in the data directory, or sent by
 * another member, denotes the same backup.
 *
 * @param bucket the configured bucket, or null if there is none
 */
record BackupAddress(@Nullable Bucket bucket) {
    /** Returns the backup's URL or path as configured, or an empty string if no backup is configured. */
    String url() {
        return bucket == null ? "" : bucket.url();
    }

    /**
     * Returns the backup's canonical location ({@link Bucket#location}), or an empty string if no backup is configured.
     * Accesses the file system.
     */
    String location() {
        return bucket == null ? "" : bucket.location();
    }

    /** Returns whether a URL or a canonical location denotes this backup. */
    boolean matches(String urlOrLocation) {
        return matches(urlOrLocation, urlOrLocation);
    }

    /**
     * Returns whether a stored URL denotes this backup. An equal path matches even if it is a symbolic link that now
     * leads elsewhere, because treating it as a new backup would discard what is known about the old backup.
     *
     * @param storedLocation the canonical location that the URL had when it was stored
     */
    boolean matches(String storedUrl, String storedLocation) {
        if (!Buckets.isUrl(url()) && BucketLocations.areSame(storedUrl, url())) {
            return true;
        }
        return !storedLocation.isEmpty() && BucketLocations.areSame(storedLocation, location());
    }
}
