package io.blockdb.db.copies;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** What a continuous backup asks of the program that writes it. */
@FunctionalInterface
public interface BackupHost {
    /**
     * Tells this database from its restored copies. All members of a cluster have the same name, and so has a clone.
     */
    String name() throws IOException;

    /**
     * Tells this process from every other one. If it is empty, the lease has the note and the timing of release 0.5.0.
     */
    default String token() {
        return "";
    }

    /**
     * Whether a lease with this name and a token, which may be empty, belongs to this cluster and can be continued at
     * once.
     */
    default boolean inherits(String token) {
        return token.isEmpty();
    }

    /** The observation that an earlier process has saved, with the time since then added; or null. */
    default @Nullable LeaseObservation savedLeaseObservation() {
        return null;
    }

    /**
     * Keeps an observation for the next process, or deletes it if it is null. A failure only prolongs that one's wait.
     */
    default void saveLeaseObservation(@Nullable LeaseObservation observation) {}

    /** Is called when another process has repeatedly renewed the lease under this name, and so must be running. */
    default void cloneDetected() {}

    /** Why not even a free or expired lease may be taken, or null. */
    default @Nullable String takeoverForbidden() {
        return null;
    }

    /** Why packs must wait, or null. A member of a release without packs could not erase values in them. */
    default @Nullable String packsBlocked() {
        return null;
    }

    /** Is called before an empty bucket is claimed. Throws if no new backup may begin there. */
    default void beforeNewBackup() throws IOException {}
}
