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
 * Finds a put that a unique index should have refused. Reads the index, where the puts with the same claim are
 * adjacent. The index must have been compared with the ledger before.
 *
 * <p>Threading: one thread at a time.
 */
public final class UniqueIndexAudit {
    private final LsmIndex keys;
    private final LastBlockCache blocks;
    private final ErasedValues erased;
    private final TableName table;

    /** @param keys the index of all keys */
    public UniqueIndexAudit(LsmIndex keys, Ledger ledger, ErasedValues erased, TableName table) {
        this.keys = keys;
        this.blocks = new LastBlockCache(ledger);
        this.erased = erased;
        this.table = table;
    }

    /** The earliest such put with a sequence below {@code end}, or null. */
    public @Nullable Failure check(FieldIndex index, String name, long end) throws IOException {
        Failure earliest = null;
        try (EntryCursor at = index.cursor()) {
            byte[] claim = {};
            byte[] newerKey = {};
            long newer = -1;
            for (boolean there = at.seek(UniqueClaims.first(), Long.MAX_VALUE); there; there = at.next()) {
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

    /** Whether a put was the present value of its key after the batch of a newer entry. */
    private boolean wasPresent(byte[] key, long sequence, long newer) throws IOException {
        LedgerBlock block = blocks.of(newer);
        long last = newer;
        while (block.leaf((int) (last - block.header().firstSequence())).joined()) {
            last++;
        }
        IndexHit hit = keys.get(table, key, last);
        // The ledger lacks the time of the proposal. The time of its block is never earlier.
        return hit != null
                && hit.sequence() == sequence
                && !keys.decode(table, key, hit).hides(block.header().timestamp());
    }
}
