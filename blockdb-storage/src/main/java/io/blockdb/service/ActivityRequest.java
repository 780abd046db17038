package io.blockdb.service;

import io.blockdb.db.ActivityQuery;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the activity log. Both ends of the period may be any time, even one before the first block
 * or in the future.
 *
 * @param from the start of the period, exclusive; null to start at the first entry
 * @param to the end of the period, inclusive. {@link ReadPoint#NOW} means the {@link StoreSnapshot} that is queried
 * @param query selects the entries. An author in the query may also be a principal's name
 * @param cursor the cursor returned with the previous page; null for the first page. A cursor is valid on any member at
 *     any later time, and never reads outside the period
 * @param hideBookkeeping whether to omit the internal entries of connectors and relays; see {@link Bookkeeping}
 */
public record ActivityRequest(
        @Nullable ReadPoint from,
        ReadPoint to,
        ActivityQuery query,
        @Nullable String cursor,
        boolean hideBookkeeping) {

    /** Creates a request that includes bookkeeping entries. */
    public ActivityRequest(@Nullable ReadPoint from, ReadPoint to, ActivityQuery query, @Nullable String cursor) {
        this(from, to, query, cursor, false);
    }
}
