package io.blockdb.db.copies;

import java.util.Set;

/**
 * What a database and its continuous backup each have after their last common blocks.
 *
 * @param own the writes that only the database has
 * @param backup the writes that only the backup has
 * @param protections what the backup's other blocks protect, as far as they were read
 * @param failure why some blocks could not be read; empty if nothing failed
 */
public record BackupDifference(Writes own, Writes backup, Set<Protection> protections, String failure) {
    /** A change that a database must not lack without its operator's consent. */
    public enum Protection {
        ERASURE,
        HOLD,
        /** Of a permission, a token, a password or a signing key. */
        REVOCATION
    }

    /**
     * A number of writes by clients.
     *
     * @param exact false if the counting ended early, so that there may be more
     */
    public record Writes(long count, boolean exact) {
        /** Such as "at least 3 writes". */
        public String text() {
            return !exact && count == 0
                    ? "an unknown number of writes"
                    : (exact ? "" : "at least ") + count + (count == 1 ? " write" : " writes");
        }
    }
}
