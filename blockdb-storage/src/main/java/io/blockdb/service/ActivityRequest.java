package io.blockdb.service;

import io.blockdb.db.ActivityQuery;
import org.jspecify.annotations.Nullable;

/**
 * Asks for a page of activity. Any time may be an end of its period, also one before the first block or in the future.
 *
 * @param from the period begins after this moment; null for all entries
 * @param to it ends with this one. The present means the {@link StoreSnapshot} that is asked
 * @param query which entries. An author may also be the name of a principal
 * @param cursor that of the page before, or null. It works on any member at any later time, and never leaves the period
 * @param hideBookkeeping whether to leave out {@link Bookkeeping}
 */
public record ActivityRequest(
        @Nullable ReadPoint from,
        ReadPoint to,
        ActivityQuery query,
        @Nullable String cursor,
        boolean hideBookkeeping) {

    /** A request that leaves nothing out. */
    public ActivityRequest(@Nullable ReadPoint from, ReadPoint to, ActivityQuery query, @Nullable String cursor) {
        this(from, to, query, cursor, false);
    }
}
