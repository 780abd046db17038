package io.blockdb.db.backup;

import io.blockdb.base.ByteWriter;
import io.blockdb.bucket.Bucket.Version;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A note: a short, mutable string in the continuous backup, such as the lease or the member list. An update creates the
 * object with the next number by a conditional write, which makes it a compare-and-swap. Notes are stored below
 * {@code values/}, where every writer has permission to delete.
 *
 * <p>Thread-safe.
 *
 * @param prefix the name prefix, which identifies the note
 * @param number the note's version number, or -1 if the note does not exist
 * @param text the content; empty if the note does not exist or is corrupt
 * @param damaged the name of the note's object if that is corrupt, and otherwise null
 */
record BucketNote(
        String prefix, long number, String text, @Nullable String damaged) {
    static final String WRITER = BucketObjects.VALUES + "writer/";
    static final String MEMBERS = BucketObjects.VALUES + "members/";
    static final String FORMER_BACKUPS = BucketObjects.VALUES + "former/";
    static final String COPIES = BucketObjects.VALUES + "copies/";
    static final String BREAKS = BucketObjects.VALUES + "breaks/";

    static final String INVENTORY = BucketObjects.VALUES + "inventory/";

    private static final int KIND = 'N';
    private static final int LENGTH_MAX = 16 << 20;

    static BucketNote read(BucketObjects objects, String prefix) throws IOException {
        for (List<String> first = objects.storedNames(prefix, "", 1); !first.isEmpty(); ) {
            String newest = first.get(0);
            String text = BucketObjects.ifIntact(() -> objects.load(newest, LENGTH_MAX, BucketNote::decode));
            if (text == null) {
                first = objects.storedNames(prefix, "", 1); // A writer may have replaced the note.
            }
            if (first.contains(newest)) {
                return new BucketNote(
                        prefix,
                        BucketObjects.reversed(BucketObjects.number(newest)),
                        text == null ? "" : text,
                        text == null ? newest : null);
            }
        }
        return new BucketNote(prefix, -1, "", null);
    }

    /**
     * Writes the note's next version, and throws if another writer was first. Then tries to delete the older versions,
     * which are harmless if they remain.
     *
     * @return whether older versions existed, and were all deleted
     */
    boolean replace(BucketObjects objects, String newText) throws IOException {
        String name =
                BucketObjects.withGeneration(prefix + BucketObjects.path(BucketObjects.reversed(number + 1)) + "-", 0);
        objects.put(name, encode(newText), null);
        List<Version> older = objects.readableVersions(prefix, name, BucketObjects.PAGE);
        return !older.isEmpty() && objects.bucket().deleteVersions(older).isEmpty();
    }

    /**
     * Writes the note's next version, unless the current version is intact and already has the text. Returns the
     * resulting version.
     */
    BucketNote update(BucketObjects objects, String newText) throws IOException {
        if (damaged == null && text.equals(newText)) {
            return this;
        }
        replace(objects, newText);
        return new BucketNote(prefix, number + 1, newText, null);
    }

    static byte[] encode(String text) {
        return BucketFormat.seal(KIND, BucketFormat.PACKED, new ByteWriter(128).text(text));
    }

    static String decode(String name, byte[] object) throws IOException {
        return BucketFormat.open(name, KIND, object, LENGTH_MAX).text();
    }
}
