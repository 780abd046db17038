package io.blockdb.bucket;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Named objects below one prefix of an S3 bucket, or in a directory. {@link Buckets#open} gives one.
 *
 * <p>A name is relative to the prefix. It consists of parts with {@code /} between them. No part is empty or starts
 * with a dot. Listings are sorted by the names' bytes in UTF-8.
 *
 * <p>Every call ends within a time limit. A failure is an {@link IOException} that names the object and no secret.
 *
 * <p>Threading: all methods may be called from any thread.
 */
public interface Bucket {
    /** Where the objects are, for messages. */
    String url();

    /**
     * What identifies this bucket, however its URL is spelt: the real path of a directory, or the URL with its
     * endpoint. {@link BucketLocations} compares these.
     */
    default String location() {
        return url();
    }

    /**
     * A view for a writer that must notice when the bucket's disk is unmounted. The mount point then looks like an
     * empty bucket: reads find nothing, deletes succeed, and writes fill the wrong disk. So the view runs a guard
     * before it stores a file and after each call, and fails if the guard does. An object store needs no guard.
     */
    default Bucket guardedBy(Guard guard) {
        return this;
    }

    /**
     * Stores an object durably, unless the name is taken. A call that failed may have stored it; repeating it is safe.
     *
     * @param lockedUntil until when nobody can delete this version (S3 Object Lock in compliance mode), or null. A
     *     directory refuses it
     * @return true if the name now has this content; false if it has other content, which stays
     */
    boolean put(String name, byte[] content, @Nullable Instant lockedUntil) throws IOException;

    /** Stores an object without a lock. */
    default boolean put(String name, byte[] content) throws IOException {
        return put(name, content, null);
    }

    /**
     * Reads an object.
     *
     * @param version an id from {@link #versions}, or null for the current version
     * @param limit a larger object is a failure
     * @return null if there is no such object or version
     */
    default byte @Nullable [] get(String name, @Nullable String version, int limit) throws IOException {
        Content found = read(name, version, limit);
        if (found != null && found.bytes() == null) {
            throw new IOException(
                    url() + "/" + name + " is longer than expected: it has more than " + limit + " bytes");
        }
        return found == null ? null : found.bytes();
    }

    /** As {@link #get}, with the lock. A larger object is no failure here. */
    @Nullable
    Content read(String name, @Nullable String version, int limit) throws IOException;

    /**
     * Reads {@code length} bytes of an object, or fewer where it ends.
     *
     * @return null if there is no such object or version
     */
    byte @Nullable [] readRange(String name, @Nullable String version, long offset, int length) throws IOException;

    /** Reads the current version of an object, or returns null. */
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
     * Visits every version of the objects whose names start with {@code prefix}, also those that a later write or a
     * delete hides. They come by name, and those with content newest first.
     */
    default void versions(String prefix, Visitor visitor) throws IOException {
        versions(prefix, "", visitor);
    }

    /** Likewise, for the names after {@code after}. The earlier ones cost no request. */
    void versions(String prefix, String after, Visitor visitor) throws IOException;

    /** Likewise, for a visitor that will probably end the listing after {@code expected} versions, by throwing. */
    default void versions(String prefix, String after, int expected, Visitor visitor) throws IOException {
        versions(prefix, after, visitor);
    }

    /** All versions of one object, in the order of {@link #versions}. */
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
     * Locks a version at least until a time, in compliance mode.
     *
     * @param version null for the current version
     * @throws RefusedException if the version or the right is missing, or the bucket cannot lock
     */
    void renewLock(String name, @Nullable String version, Instant until) throws IOException;

    /**
     * Deletes versions with few requests. One that does not exist is no failure.
     *
     * @return those that a lock or a missing right protects. S3 does not say which of the two
     */
    List<Version> deleteVersions(List<Version> versions) throws IOException;

    /**
     * Tests whether the store encrypts a new object as the URL asks, lists its versions, and deletes them. No listing
     * shows that object.
     *
     * @param prefix where to write the object; ends with a slash
     * @return what is wrong and what to do about it, or null
     * @throws IOException if the test has no result
     */
    @Nullable
    String selfTest(String prefix) throws IOException;

    /**
     * Deletes all versions of an object. An object that does not exist is no failure.
     *
     * @throws RefusedException if a lock or a missing right protects a version
     */
    void delete(String name) throws IOException;

    /**
     * One version of an object.
     *
     * @param id for {@link #get}
     * @param deleteMarker whether it has no content, and only hides the versions before it
     * @param time when it was written, by the clock of the bucket; null in a directory
     * @param size in bytes
     * @param latest whether no other version hides it
     */
    record Version(
            String name,
            String id,
            boolean deleteMarker,
            @Nullable Instant time,
            long size,
            boolean latest) {}

    /**
     * What a version holds.
     *
     * @param bytes null if there are more than the limit
     * @param lockedUntil when its lock in compliance mode ends. Null without one, or without the right to see it
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Content(byte @Nullable [] bytes, @Nullable Instant lockedUntil) {}

    /** Throws if the objects that the bucket is known to have are gone. It must use the bucket without the guard. */
    interface Guard {
        void check() throws IOException;
    }

    /** Takes the versions of a listing. It may call the bucket. */
    interface Visitor {
        void visit(Version version) throws IOException;
    }

    /** The bucket refused the request (HTTP status 4xx), or does not implement it. Asking again does not help. */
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

        /** The refusal to read an object of an archive class. It adds the cure to the message. */
        public static RefusedException archived(String message) {
            return new RefusedException(
                    message + ". The object is in an archive class, such as Glacier. Restore it from the archive,"
                            + " and remove the lifecycle rule that has moved it there",
                    false,
                    true);
        }

        /** Returns only if the object must be restored from an archive before it can be read. */
        public void rethrowUnlessArchived() throws RefusedException {
            if (!archived) {
                throw this;
            }
        }

        /** Whether the credentials are valid, but a missing right or a lock forbids the request. */
        public boolean isDenied() {
            return denied;
        }
    }

    /** The bucket is busy, slow or out of reach. The same call may succeed later. */
    final class UnavailableException extends IOException {
        public UnavailableException(String message) {
            super(message);
        }
    }
}
