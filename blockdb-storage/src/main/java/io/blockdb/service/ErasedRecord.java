package io.blockdb.service;

import io.blockdb.db.ErasedRevisions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of erasing the revisions of a record. Their bytes are gone from the ledger.
 *
 * @param erased as {@link ErasedRevisions#erased}
 * @param remaining as {@link ErasedRevisions#remaining}
 * @param last the newest erasure, and where any of the values may still be; null if none of the revisions ever had a
 *     value
 * @param warnings as {@link io.blockdb.db.ErasureCopies#warnings}, for all revisions, and even without an erasure
 */
public record ErasedRecord(
        long erased, long remaining, @Nullable ErasedValue last, List<String> warnings) {}
