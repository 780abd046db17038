package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupRefusedException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * The object that marks a continuous backup, and says whether it is encrypted. Nothing locks or signs it, so it never
 * stops a restore.
 *
 * <p>Threading: any thread.
 */
record BucketMark(BucketObjects objects) {
    static final String NAME = "CONTINUOUS";

    private static final byte[] PLAIN = "A continuous backup of BlockDB.\n".getBytes(UTF_8);
    private static final byte[] ENCRYPTED = "An encrypted continuous backup of BlockDB.\n".getBytes(UTF_8);
    private static final int LENGTH_MAX = 1 << 10;

    private byte[] expected() {
        return objects.cipher().isOn() ? ENCRYPTED : PLAIN;
    }

    private boolean says(byte[] text) throws IOException {
        return Arrays.equals(text, BucketObjects.ifIntact(() -> objects.readStored(NAME, null, LENGTH_MAX)));
    }

    /** Comes before other objects are read. Returns whether the mark calls the backup encrypted. */
    boolean read() throws IOException {
        boolean encrypted = says(ENCRYPTED);
        if (encrypted) {
            objects.cipher().confirm();
        }
        return encrypted;
    }

    /** As {@link #read}, for a writer. An encrypted backup may have no other object yet. */
    void requireKey() throws IOException {
        if (read() && !objects.cipher().isOn()) {
            throw objects.cipher().lacksKey(NAME + " says so");
        }
    }

    boolean isRightOrMissing() throws IOException {
        return says(expected()) || !objects.names(NAME, "", 1).contains(NAME);
    }

    /** Begins a backup in an empty bucket. */
    void claim() throws IOException {
        Bucket bucket = objects.bucket();
        List<String> other = bucket.list("", "", 1);
        if (!other.isEmpty() && !objects.isBackup()) {
            throw new BackupRefusedException(bucket.url() + " is not empty and not a continuous backup: it has "
                    + other.get(0) + ". Choose another prefix or directory");
        }
        bucket.put(NAME, expected());
    }

    /** Tests that the bucket rejects a second write of the mark. Competing writers rely on conditional writes. */
    void requireConditionalWrites() throws IOException {
        Bucket bucket = objects.bucket();
        if (bucket.put(NAME, expected()) && bucket.put(NAME, "This server overwrites objects.\n".getBytes(UTF_8))) {
            throw new BackupRefusedException(bucket.url() + " overwrites objects although a request forbids that"
                    + " (If-None-Match). Use an S3 server with conditional writes");
        }
    }

    /** Writes a lost or damaged mark again. A bucket that was emptied must not look like a backup again. */
    void repair() throws IOException {
        if (!says(expected()) && objects.intactPointBelow(Long.MAX_VALUE) != null) {
            objects.bucket().deleteVersions(objects.bucket().versionsOf(NAME));
            objects.bucket().put(NAME, expected());
        }
    }
}
