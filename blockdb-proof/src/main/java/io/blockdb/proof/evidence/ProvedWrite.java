package io.blockdb.proof.evidence;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import java.util.List;

/**
 * What a {@link WriteProof} proves: these writes are in the ledger, and this request has written them. Conditions, and
 * what a transaction has read, are not proved. That it has written nothing else needs {@link WriteProof#showsStart}.
 *
 * @param entries the place of each sent write that has an entry, in the order in which they were sent
 * @param missing the puts of a transaction that have no entry. That is right only if their table is write-once and has
 *     their value already, which the caller must check
 * @param checkpoints those that cover the entries
 * @param missingDeletes the deletes of a transaction that have no entry. That is right only if their keys were absent,
 *     which the caller must check
 */
public record ProvedWrite(
        List<Place> entries,
        List<SentWrites.Write> missing,
        List<Checkpoint> checkpoints,
        List<SentWrites.Write> missingDeletes) {

    /**
     * Where a write is.
     *
     * @param write what was sent
     * @param ledger the ledger. With shards, the caller checks that it is the one of the key
     * @param sequence the sequence of its entry
     * @param height the number of its block
     * @param timestamp the time of that block by the writer's clock, in microseconds since the Unix epoch
     * @param expiresAt when the entry expires; 0 if never
     */
    public record Place(
            SentWrites.Write write, LedgerId ledger, long sequence, long height, long timestamp, long expiresAt) {}

    /** Copies the lists. */
    public ProvedWrite {
        entries = List.copyOf(entries);
        missing = List.copyOf(missing);
        checkpoints = List.copyOf(checkpoints);
        missingDeletes = List.copyOf(missingDeletes);
    }

    /** A write in which each delete has its entry. */
    public ProvedWrite(List<Place> entries, List<SentWrites.Write> missing, List<Checkpoint> checkpoints) {
        this(entries, missing, checkpoints, List.of());
    }
}
