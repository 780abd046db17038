package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.RawBlock;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking one block with {@link BlockAudit}.
 *
 * <p>Threading: handed from the thread that created it to one other thread.
 */
final class AuditedBlock {
    final RawBlock raw;
    /** The decoded block; null if it cannot be decoded. */
    final @Nullable LedgerBlock block;
    /** Why the block cannot be decoded, or null. */
    final @Nullable CorruptionException unreadable;

    final List<Problem> problems = new ArrayList<>(0);
    final List<TableUsage> uses = new ArrayList<>(2);
    /** The sequences of the entries whose values are marked as erased on disk. */
    final List<Long> erased = new ArrayList<>(0);
    /** The number of the block's entries that are within the verification's scope. */
    int covered;
    /**
     * Whether the block has system table entries that may change the validation rules, so that its entries must be
     * checked one by one.
     */
    boolean changesRules;

    AuditedBlock(RawBlock raw, @Nullable LedgerBlock block, @Nullable CorruptionException unreadable) {
        this.raw = raw;
        this.block = block;
        this.unreadable = unreadable;
    }

    /**
     * Corruption within a block that could be decoded.
     *
     * @param sequence the sequence of the corrupt entry, or -1 if the block as a whole is affected
     * @param inErasable whether the entry's value is erasable, so that an erasure in progress may explain the finding
     */
    record Problem(
            CorruptionException damage,
            long sequence,
            @Nullable TableName table,
            byte @Nullable [] key,
            boolean inErasable) {}

    /**
     * The kinds of writes that the block makes to one user table. Each field is the index of the first delete, entry
     * with an expiry, or put without a salt; -1 if there is none.
     */
    static final class TableUsage {
        final TableName table;
        int delete = -1;
        int expiry = -1;
        int unsalted = -1;

        TableUsage(TableName table) {
            this.table = table;
        }
    }
}
