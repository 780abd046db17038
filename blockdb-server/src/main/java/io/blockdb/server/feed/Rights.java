package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import java.io.IOException;

/**
 * What a watcher may see of the entries in a table. This is checked for every entry, so it should be fast.
 *
 * <p>Threading: any thread.
 */
@FunctionalInterface
public interface Rights {
    /** How much of an entry a watcher may see. */
    enum Extent {
        /** Nothing, not even that it exists. */
        NOTHING,
        /** Its key, kind, time and author, but not its value. */
        WITHOUT_VALUE,
        /** Everything. */
        WITH_VALUE
    }

    /** How much the watcher may see of the entries in a table. */
    Extent of(TableName table);

    /** False if {@link #of} never allows values. Then other members need not send them. */
    default boolean wantsValues() {
        return true;
    }

    /**
     * Checks the watcher's credentials again. Called every few seconds.
     *
     * @return whether the watcher may continue
     * @throws IOException if this cannot be checked now
     */
    default boolean renew() throws IOException {
        return true;
    }
}
