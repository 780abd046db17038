package io.blockdb.db.copies;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The callbacks through which the writer of a continuous backup consults the program that runs it, mainly about the
 * lease.
 */
@FunctionalInterface
public interface BackupHost {
    /**
     * Returns the name under which the lease is held, which distinguishes this database from its restored copies. All
     * members of a cluster have the same name, and so does a clone.
     */
    String name() throws IOException;

    /**
     * Returns the token that identifies this process in the lease. If the token is empty, the lease has the format and
     * timing of release 0.5.0.
     */
    default String token() {
        return "";
    }

    /**
     * Returns whether a lease under this host's name, and with the given token, belongs to this cluster. If so, this
     * writer continues the lease without waiting. The token may be empty.
     */
    default boolean inherits(String token) {
        return token.isEmpty();
    }

    /**
     * Returns the lease observation that an earlier process has saved, aged by the time since then, or null if there is
     * none.
     */
    default @Nullable LeaseObservation savedLeaseObservation() {
        return null;
    }

    /**
     * Saves a lease observation for the next process, or deletes the saved one if the argument is null. A failure to
     * save only prolongs the next process's wait for the lease.
     */
    default void saveLeaseObservation(@Nullable LeaseObservation observation) {}

    /**
     * Reports that another process has repeatedly renewed the lease under this host's name, which proves that a clone
     * is running.
     */
    default void cloneDetected() {}

    /** Returns why this writer must not take the lease even if it is free or expired, or null if it may. */
    default @Nullable String takeoverForbidden() {
        return null;
    }

    /**
     * Returns why no pack files may be written yet, or null if they may. A member whose release does not support pack
     * files could not erase values in them.
     */
    default @Nullable String packsBlocked() {
        return null;
    }

    /** Runs before a new backup is begun in an empty bucket, and throws to forbid that. */
    default void beforeNewBackup() throws IOException {}
}
