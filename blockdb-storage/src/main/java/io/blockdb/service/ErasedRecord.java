package io.blockdb.service;

import io.blockdb.db.ErasedRevisions;
import org.jspecify.annotations.Nullable;

/**
 * The result of erasing the revisions of a record. Their bytes are gone from the ledger.
 *
 * @param erased as {@link ErasedRevisions#erased}
 * @param remaining as {@link ErasedRevisions#remaining}
 * @param last the newest erasure, and where any of the values may still be; null if none of the revisions ever had a value
 */
public record ErasedRecord(
        long erased, long remaining, @Nullable ErasedValue last) {}
