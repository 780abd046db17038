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
 * The accumulated state of a verification, from which it can be resumed. Background verification saves it in a
 * {@link ScrubFile}, but only as long as it has found no corruption.
 *
 * <p>Threading: not thread-safe.
 */
final class AuditState {
    /** The random SipHash key for this verification's {@link EntryHash}es. */
    final byte[] hashKey;

    /**
     * The erasure watermark in the manifest when the verification began: every erasure with a lower sequence was
     * complete.
     */
    final long erasuresDoneThrough;

    /**
     * The hash sums of the ledger's entries before {@link #point}. Their {@link EntrySums#end} limits which entries are
     * compared with the index.
     */
    final EntrySums ledgerSums;

    /** The hash sums of the index entries up to and including {@link #indexKey}. */
    final EntrySums indexSums;

    /** The sequences of the values for which an entry in {@code _erasures} has been read. */
    final SequenceSet erased = new SequenceSet();

    /**
     * The sequences of the values that are overwritten on disk, but whose entry in {@code _erasures} has not been read
     * yet.
     */
    final SequenceSet missing = new SequenceSet();

    /** The sequences of the system table entries that define the validation rules for later entries. */
    final SequenceSet ruleEntries = new SequenceSet();

    /** The sequences of the entries that prepared cross-shard transactions which are still unresolved. */
    SequenceSet openParts = new SequenceSet();

    /** The tables that have entries, excluding system tables. */
    Set<TableName> usedTables = Set.of();

    /** The point at which verification resumes. Earlier blocks have been checked, or are outside the scope. */
    LedgerPoint point;

    /** The frontier of the ledger's Merkle tree at {@link #point}, as returned by {@link TreeAudit#openHashes}. */
    List<Hash> treeHashes = List.of();

    /** The inclusive upper bound of the index keys that have been read; null if none has. */
    byte @Nullable [] indexKey;

    long bytesDone;

    /**
     * Creates the state of a verification that starts at {@code point}.
     *
     * @param entriesEnd the entries below this sequence are compared with the index
     */
    AuditState(byte[] hashKey, long erasuresDoneThrough, long entriesEnd, LedgerPoint point) {
        this.hashKey = hashKey;
        this.erasuresDoneThrough = erasuresDoneThrough;
        this.ledgerSums = new EntrySums(entriesEnd);
        this.indexSums = new EntrySums(entriesEnd);
        this.point = point;
    }
}
