package io.blockdb.db.verify;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.find.UniqueClaims;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds a put that violates a unique index. It scans that index, in which puts with the same unique value
 * (<i>claim</i>) are adjacent. The index must have been verified against the ledger first.
 *
 * <p>Threading: not thread-safe.
 */
public final class UniqueIndexAudit {
    private final LsmIndex keys;
    private final LastBlockCache blocks;
    private final ErasedValues erased;
    private final TableName table;

    /**
     * Creates the audit for the unique indexes of one table.
     *
     * @param keys the database's primary index
     */
    public UniqueIndexAudit(LsmIndex keys, Ledger ledger, ErasedValues erased, TableName table) {
        this.keys = keys;
        this.blocks = new LastBlockCache(ledger);
        this.erased = erased;
        this.table = table;
    }

    /**
     * Returns the failure for the earliest put below sequence {@code end} that violates the unique index, or null if
     * there is none.
     */
    public @Nullable Failure check(FieldIndex index, String name, long end) throws IOException {
        Failure earliest = null;
        try (EntryCursor at = index.cursor()) {
            byte[] claim = {};
            byte[] newerKey = {};
            long newer = -1;
            for (boolean valid = at.seek(UniqueClaims.first(), Long.MAX_VALUE); valid; valid = at.next()) {
                if (at.sequence() >= end || erased.isErased(at.sequence())) {
                    continue;
                }
                byte[] next = Arrays.copyOfRange(at.keyArray(), at.keyOffset(), at.keyOffset() + at.keyLength());
                byte[] key = FieldIndex.value(at);
                if (Arrays.equals(claim, next)
                        && !Arrays.equals(key, newerKey)
                        && (earliest == null || newer < earliest.sequence())
                        && wasPresent(key, at.sequence(), newer)) {
                    LedgerBlock block = blocks.of(newer);
                    String reason = "two keys have the same value in unique index '" + name + "': sequences "
                            + at.sequence() + " and " + newer;
                    earliest = new Failure(block.corrupt(reason), block.header().height(), newer, table, newerKey);
                }
                claim = next;
                newerKey = key;
                newer = at.sequence();
            }
        }
        return earliest;
    }

    /**
     * Returns whether the put at {@code sequence} was still the current value of its key at the end of the batch that
     * contains the entry {@code newer}.
     */
    private boolean wasPresent(byte[] key, long sequence, long newer) throws IOException {
        LedgerBlock block = blocks.of(newer);
        long last = newer;
        while (block.leaf((int) (last - block.header().firstSequence())).joined()) {
            last++;
        }
        IndexHit hit = keys.get(table, key, last);
        // The write checked expiry against the proposal's time, which the ledger does not store. The block's timestamp
        // is never earlier, so a key that had expired then also counts as expired here.
        return hit != null
                && hit.sequence() == sequence
                && !keys.decode(table, key, hit).hides(block.header().timestamp());
    }
}
