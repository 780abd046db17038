package io.blockdb.db.copies;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** What a continuous backup asks of the program that writes it. */
@FunctionalInterface
public interface BackupHost {
    /** Tells this database from its copies. All members of a cluster have the same name. */
    String name() throws IOException;

    /** Why packs must wait, or null. A member of a release without packs could not erase values in them. */
    default @Nullable String packsBlocked() {
        return null;
    }

    /** Is called before an empty bucket is claimed. Throws if no new backup may begin there. */
    default void beforeNewBackup() throws IOException {}
}
