package io.blockdb.proof.evidence;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import java.util.List;

/**
 * What a {@link WriteProof} proves: the sent writes are in the ledger, and this very request wrote them. Conditions and
 * a transaction's reads are not proved. That the request wrote nothing else is proved only if
 * {@link WriteProof#showsStart} is true.
 *
 * @param entries the ledger position of each sent write that has an entry, in the order in which the writes were sent
 * @param missing the puts of a transaction that have no entry. The caller must check that their table is write-once and
 *     already has the same value
 * @param checkpoints the checkpoints that cover the entries
 * @param missingDeletes the deletes of a transaction that have no entry. The caller must check that their keys were
 *     absent
 */
public record ProvedWrite(
        List<Place> entries,
        List<SentWrites.Write> missing,
        List<Checkpoint> checkpoints,
        List<SentWrites.Write> missingDeletes) {

    /**
     * The ledger position of one write.
     *
     * @param write the write as it was sent
     * @param ledger the ledger that contains the entry. With shards, the caller must check that it is the key's shard
     * @param sequence the entry's sequence
     * @param height the height of the entry's block
     * @param timestamp the time of that block by the writer's clock, in microseconds since the Unix epoch
     * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never
     */
    public record Place(
            SentWrites.Write write, LedgerId ledger, long sequence, long height, long timestamp, long expiresAt) {}

    /** Creates a result with immutable copies of the lists. */
    public ProvedWrite {
        entries = List.copyOf(entries);
        missing = List.copyOf(missing);
        checkpoints = List.copyOf(checkpoints);
        missingDeletes = List.copyOf(missingDeletes);
    }

    /** Creates a result in which every delete has an entry. */
    public ProvedWrite(List<Place> entries, List<SentWrites.Write> missing, List<Checkpoint> checkpoints) {
        this(entries, missing, checkpoints, List.of());
    }
}
