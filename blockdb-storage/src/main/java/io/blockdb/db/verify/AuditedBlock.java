package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.RawBlock;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking one block with {@link BlockAudit}. Threading: passed from the thread that created it to one
 * other.
 */
final class AuditedBlock {
    final RawBlock raw;
    /** Null if the block cannot be read. */
    final @Nullable LedgerBlock block;
    /** Why the block cannot be read, or null. */
    final @Nullable CorruptionException unreadable;

    final List<Problem> problems = new ArrayList<>(0);
    final List<TableUsage> uses = new ArrayList<>(2);
    /** Sequences of entries whose values are missing because they are marked as erased. */
    final List<Long> erased = new ArrayList<>(0);
    /** Number of entries within the scope. */
    int covered;
    /** Whether the block has entries of system tables that change the rules for other entries. */
    boolean changesRules;

    AuditedBlock(RawBlock raw, @Nullable LedgerBlock block, @Nullable CorruptionException unreadable) {
        this.raw = raw;
        this.block = block;
        this.unreadable = unreadable;
    }

    /**
     * Damage in a readable block.
     *
     * @param sequence sequence of the damaged entry, or -1
     * @param inErasable whether the damage is in the frame of a value that can be erased
     */
    record Problem(
            CorruptionException damage,
            long sequence,
            @Nullable TableName table,
            byte @Nullable [] key,
            boolean inErasable) {}

    /** How the block uses a client's table. Each number is the index of the first entry that does it, or -1. */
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
