package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupRefusedException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * The marker object {@code CONTINUOUS}, which identifies a continuous backup and states whether it is encrypted. The
 * marker is neither locked nor signed, so its loss or corruption never prevents a restore.
 *
 * <p>Thread-safe.
 */
record BucketMark(BucketObjects objects) {
    static final String NAME = "CONTINUOUS";

    private static final byte[] PLAIN = "A continuous backup of BlockDB.\n".getBytes(UTF_8);
    private static final byte[] ENCRYPTED = "An encrypted continuous backup of BlockDB.\n".getBytes(UTF_8);
    private static final int LENGTH_MAX = 1 << 10;

    private byte[] expected() {
        return objects.cipher().isOn() ? ENCRYPTED : PLAIN;
    }

    private boolean hasContent(byte[] text) throws IOException {
        return Arrays.equals(text, BucketObjects.ifIntact(() -> objects.readStored(NAME, null, LENGTH_MAX)));
    }

    /**
     * Returns whether the marker states that the backup is encrypted, and if so informs the cipher. Call it before
     * reading other objects.
     */
    boolean read() throws IOException {
        boolean encrypted = hasContent(ENCRYPTED);
        if (encrypted) {
            objects.cipher().confirm();
        }
        return encrypted;
    }

    /**
     * Throws if the marker states that the backup is encrypted, but no key is configured. A writer needs this check
     * because the backup may have no encrypted object yet. Like {@link #read}, it informs the cipher.
     */
    void requireKey() throws IOException {
        if (read() && !objects.cipher().isOn()) {
            throw objects.cipher().lacksKey(NAME + " says so");
        }
    }

    boolean isRightOrMissing() throws IOException {
        return hasContent(expected()) || !objects.names(NAME, "", 1).contains(NAME);
    }

    /** Begins a backup by writing the marker. Throws if the bucket is neither empty nor a backup. */
    void claim() throws IOException {
        Bucket bucket = objects.bucket();
        List<String> other = bucket.list("", "", 1);
        if (!other.isEmpty() && !objects.isBackup()) {
            throw new BackupRefusedException(bucket.url() + " is not empty and not a continuous backup: it has "
                    + other.get(0) + ". Choose another prefix or directory");
        }
        bucket.put(NAME, expected());
    }

    /**
     * Checks that the bucket supports conditional writes, by trying to overwrite the marker. Fencing between competing
     * writers depends on them.
     */
    void requireConditionalWrites() throws IOException {
        Bucket bucket = objects.bucket();
        if (bucket.put(NAME, expected()) && bucket.put(NAME, "This server overwrites objects.\n".getBytes(UTF_8))) {
            throw new BackupRefusedException(bucket.url() + " overwrites objects although a request forbids that"
                    + " (If-None-Match). Use an S3 server with conditional writes");
        }
    }

    /**
     * Rewrites a missing or corrupt marker. Does so only if an intact restore point exists, because an emptied bucket
     * must not look like a backup again.
     */
    void repair() throws IOException {
        if (!hasContent(expected()) && objects.intactPointBelow(Long.MAX_VALUE) != null) {
            objects.bucket().deleteVersions(objects.bucket().versionsOf(NAME));
            objects.bucket().put(NAME, expected());
        }
    }
}
