package io.blockdb.service;

import io.blockdb.db.ErasedRevisions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of erasing the revisions of a record, once their values have been overwritten in the ledger.
 *
 * @param erased the number of values that this call erased, not counting those that were already erased
 * @param remaining the number of values that the key still has; see {@link ErasedRevisions#remaining}
 * @param last the newest erasure, with the locations where copies of any of the values may remain; null if none of the
 *     revisions ever had a value
 * @param warnings messages about other locations of copies, as in {@link io.blockdb.db.ErasureCopies#warnings}. These
 *     messages cover all revisions, and are present even if {@code last} is null
 */
public record ErasedRecord(
        long erased, long remaining, @Nullable ErasedValue last, List<String> warnings) {}
