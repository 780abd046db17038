package io.blockdb.db.verify;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.TreeAudit;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a verification has learned so far, and needs in order to go on. The verification in the background stores it
 * ({@link ScrubFile}), but only while it has found no damage.
 *
 * <p>Threading: one thread at a time.
 */
final class AuditState {
    /** The key of the {@link EntryHash}es. */
    final byte[] hashKey;

    /** Erasures with an entry below this sequence were carried out when the verification began. */
    final long erasuresDoneThrough;

    /** The sums of the ledger before {@link #point}. Their end says which entries are compared with the index. */
    final EntrySums ledgerSums;

    /** The sums of the index up to {@link #indexKey}. */
    final EntrySums indexSums;

    /** The values that an entry erases. */
    final SequenceSet erased = new SequenceSet();

    /** The values that are marked as erased, until the entry that erases them is read. */
    final SequenceSet missing = new SequenceSet();

    /** The entries of system tables on which the rules for later entries depend. */
    final SequenceSet ruleEntries = new SequenceSet();

    /** The entries that have prepared the transactions that are still open. */
    SequenceSet openParts = new SequenceSet();

    /** The tables that have entries, without system tables. */
    Set<TableName> usedTables = Set.of();

    /** The blocks before it were checked, or are outside the scope. */
    LedgerPoint point;

    /** As {@link TreeAudit#openHashes}, at the point. */
    List<Hash> treeHashes = List.of();

    /** The last index key that was read, or null before the first. */
    byte @Nullable [] indexKey;

    long bytesDone;

    /** @param entriesEnd the entries below this sequence are compared with the index */
    AuditState(byte[] hashKey, long erasuresDoneThrough, long entriesEnd, LedgerPoint point) {
        this.hashKey = hashKey;
        this.erasuresDoneThrough = erasuresDoneThrough;
        this.ledgerSums = new EntrySums(entriesEnd);
        this.indexSums = new EntrySums(entriesEnd);
        this.point = point;
    }
}
