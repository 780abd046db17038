package io.blockdb.records;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A transaction of the application's SQL database, which an {@link Outbox} has delivered to the ledger. The application
 * asserts its time and reason; the ledger proves only when they arrived.
 *
 * @param id the same for all changes that were delivered together. A transaction with over 1,000 rows or 2 MB is
 *     delivered in several parts, which have different ids
 * @param time the application's clock just before the commit. For a change that an initial load or a reconciliation
 *     found, it is the time of that comparison
 * @param reason the reason that the application gave; empty for none. Null if it was erased, or if the caller may not
 *     read the table {@code blockdb_reasons} and the transaction may have one
 */
public record SourceCommit(
        String id, Instant time, @Nullable String reason) {}
