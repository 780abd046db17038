package io.blockdb.bucket;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A store of write-once objects: one prefix of an S3 bucket, or a directory. {@link Buckets#open} creates one.
 *
 * <p>An object's name is relative to the prefix, and consists of components separated by {@code /}. No component is
 * empty or starts with a dot. Listings are sorted by the names' UTF-8 bytes.
 *
 * <p>Every call ends within a time limit. A failure is an {@link IOException} whose message names the object, and
 * contains no secret.
 *
 * <p>Thread-safe.
 */
public interface Bucket {
    /** Returns the bucket's URL or directory path, for messages. */
    String url();

    /**
     * Returns a canonical identifier of this bucket, however its URL is spelt: the real path of a directory, or the URL
     * with its endpoint. {@link BucketLocations} compares such identifiers.
     */
    default String location() {
        return url();
    }

    /**
     * Returns a view that detects when the bucket's disk is unmounted. The mount point then looks like an empty bucket:
     * reads find nothing, deletes succeed, and writes fill the wrong disk. The view therefore runs the guard before
     * storing a file, after each write, delete and listing, and when a read finds nothing. A call fails if the guard
     * throws. An object store needs no guard, and returns itself.
     */
    default Bucket guardedBy(Guard guard) {
        return this;
    }

    /**
     * Stores an object durably, unless the name exists (a conditional write). A failed call may still have stored the
     * object, and is safe to repeat.
     *
     * @param lockedUntil until when nobody can delete this version (S3 Object Lock in compliance mode), or null for no
     *     lock. A directory rejects locks
     * @return true if the name now has this content; false if it has other content, which is kept
     */
    boolean put(String name, byte[] content, @Nullable Instant lockedUntil) throws IOException;

    /**
     * Stores an object without an object lock, unless the name exists. Returns whether the name now has this content.
     */
    default boolean put(String name, byte[] content) throws IOException {
        return put(name, content, null);
    }

    /**
     * Reads an object.
     *
     * @param version a version id from {@link #versions}, or null for the current version
     * @param limit the maximum size in bytes; a larger object causes an exception
     * @return the content, or null if there is no such object or version
     */
    default byte @Nullable [] get(String name, @Nullable String version, int limit) throws IOException {
        Content found = read(name, version, limit);
        if (found != null && found.bytes() == null) {
            throw new IOException(
                    url() + "/" + name + " is longer than expected: it has more than " + limit + " bytes");
        }
        return found == null ? null : found.bytes();
    }

    /**
     * Reads an object and the expiry of its lock. Returns null if there is no such object or version. For an object of
     * more than {@code limit} bytes, the result has no content.
     */
    @Nullable
    Content read(String name, @Nullable String version, int limit) throws IOException;

    /**
     * Reads {@code length} bytes of an object from {@code offset} on, or fewer if the object ends earlier.
     *
     * @return the bytes, or null if there is no such object or version
     */
    byte @Nullable [] readRange(String name, @Nullable String version, long offset, int length) throws IOException;

    /**
     * Reads the current version of an object, or returns null if there is none. Throws if it has more than
     * {@code limit} bytes.
     */
    default byte @Nullable [] get(String name, int limit) throws IOException {
        return get(name, null, limit);
    }

    /**
     * Returns one page of the current objects whose names start with {@code prefix}.
     *
     * @param after only later names are listed; empty for the first page
     * @return {@code limit} names, or fewer if there are no more
     */
    List<String> list(String prefix, String after, int limit) throws IOException;

    /**
     * Visits every version of the objects whose names start with {@code prefix}, including those that a later write or
     * a delete marker hides. The versions are sorted by name, and those with content newest first.
     */
    default void versions(String prefix, Visitor visitor) throws IOException {
        versions(prefix, "", visitor);
    }

    /**
     * Visits every version of the objects whose names start with {@code prefix} and follow {@code after}. Skipping the
     * earlier names costs no request.
     */
    void versions(String prefix, String after, Visitor visitor) throws IOException;

    /**
     * Visits every version of the objects whose names start with {@code prefix} and follow {@code after}.
     *
     * @param expected a hint for the page size: the visitor will probably stop the listing, by throwing, after this
     *     many versions
     */
    default void versions(String prefix, String after, int expected, Visitor visitor) throws IOException {
        versions(prefix, after, visitor);
    }

    /** Returns all versions of one object, those with content newest first. */
    default List<Version> versionsOf(String name) throws IOException {
        List<Version> found = new ArrayList<>();
        versions(name, version -> {
            if (version.name().equals(name)) {
                found.add(version);
            }
        });
        return found;
    }

    /**
     * Extends a version's object lock, in compliance mode, to at least the given time.
     *
     * @param version the version id, or null for the current version
     * @throws RefusedException if the version does not exist, the permission is missing, or the bucket does not support
     *     locks
     */
    void renewLock(String name, @Nullable String version, Instant until) throws IOException;

    /**
     * Deletes object versions in batches. A version that does not exist is ignored.
     *
     * @return the versions that were not deleted, because of an object lock or a missing permission. S3 does not
     *     distinguish the two causes
     */
    List<Version> deleteVersions(List<Version> versions) throws IOException;

    /**
     * Tests whether the store encrypts a new object as the URL requests, lists its versions, and deletes them. The test
     * object never appears in this interface's listings.
     *
     * @param prefix where to write the test object; ends with a slash
     * @return a description of the problem and its remedy, or null if the test has passed
     * @throws IOException if the test could not be completed
     */
    @Nullable
    String selfTest(String prefix) throws IOException;

    /**
     * Deletes all versions of an object. Does nothing if the object does not exist.
     *
     * @throws RefusedException if an object lock or a missing permission prevents deleting a version
     */
    void delete(String name) throws IOException;

    /**
     * One version of an object, as a listing describes it.
     *
     * @param id the version id, which {@link #get} accepts
     * @param deleteMarker whether the version has no content, and only hides the earlier versions
     * @param time when the version was written, by the bucket's clock; null in a directory
     * @param size the size in bytes
     * @param latest whether this is the current version
     */
    record Version(
            String name,
            String id,
            boolean deleteMarker,
            @Nullable Instant time,
            long size,
            boolean latest) {}

    /**
     * The content and lock of an object version.
     *
     * @param bytes the content, or null if it exceeds the requested limit
     * @param lockedUntil when the version's object lock in compliance mode expires; null if there is none, or the
     *     permission to read it is missing
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Content(byte @Nullable [] bytes, @Nullable Instant lockedUntil) {}

    /**
     * A check that throws if objects that the bucket is known to have are gone, as after an unmount. It must access the
     * bucket directly, not through the guarded view.
     */
    interface Guard {
        void check() throws IOException;
    }

    /** Receives the versions of a listing. It may call the bucket. */
    interface Visitor {
        void visit(Version version) throws IOException;
    }

    /** Thrown if the bucket rejects a request (HTTP status 4xx), or does not implement it. Retrying does not help. */
    final class RefusedException extends IOException {
        private final boolean denied;
        private final boolean archived;

        public RefusedException(String message, boolean denied) {
            this(message, denied, false);
        }

        private RefusedException(String message, boolean denied, boolean archived) {
            super(message);
            this.denied = denied;
            this.archived = archived;
        }

        /**
         * Returns the exception for reading an object in an archive storage class, with the remedy appended to the
         * message.
         */
        public static RefusedException archived(String message) {
            return new RefusedException(
                    message + ". The object is in an archive class, such as Glacier. Restore it from the archive,"
                            + " and remove the lifecycle rule that has moved it there",
                    false,
                    true);
        }

        /**
         * Rethrows this exception, unless the request was rejected because the object is in an archive storage class.
         */
        public void rethrowUnlessArchived() throws RefusedException {
            if (!archived) {
                throw this;
            }
        }

        /**
         * Returns whether the credentials are valid, but a missing permission or an object lock forbids the request.
         */
        public boolean isDenied() {
            return denied;
        }
    }

    /** Thrown if the bucket is overloaded, slow or unreachable. The same call may succeed later. */
    final class UnavailableException extends IOException {
        public UnavailableException(String message) {
            super(message);
        }
    }
}
