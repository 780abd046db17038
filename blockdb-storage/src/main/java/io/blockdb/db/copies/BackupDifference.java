package io.blockdb.db.copies;

import java.util.Set;

/**
 * Summarises what a database and its continuous backup each have after their last common blocks.
 *
 * @param own the client writes that only the database has
 * @param backup the client writes that only the backup has
 * @param protections the kinds of protection found in the blocks that only the backup has, as far as they were read
 * @param failure why some blocks could not be read; empty if nothing failed
 */
public record BackupDifference(Writes own, Writes backup, Set<Protection> protections, String failure) {
    /** A kind of change that a database must not lose without its operator's consent. */
    public enum Protection {
        ERASURE,
        HOLD,
        /** The revocation of a permission, a token, a password or a signing key. */
        REVOCATION
    }

    /**
     * A count of client writes.
     *
     * @param exact false if the counting stopped early, so that the count is only a lower bound
     */
    public record Writes(long count, boolean exact) {
        /** Formats the count for a message, such as "at least 3 writes". */
        public String text() {
            return !exact && count == 0
                    ? "an unknown number of writes"
                    : (exact ? "" : "at least ") + count + (count == 1 ? " write" : " writes");
        }
    }
}
