package io.blockdb.imports;

import io.blockdb.db.Commit;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.util.Collections;
import java.util.List;

/**
 * The range of ledger entries from the first to the last batch that a run of an import has written. It distinguishes a
 * duplicate line within the file from a record of an earlier import. The range also includes any entries that
 * concurrent writers added in between.
 */
public sealed interface ImportedRange {
    /** Returns the empty range, for an import that starts now. */
    static ImportedRange nothing(ImportDatabase db) throws IOException {
        return db.spansShards() ? new InShards(db.now().cut(), 0, -1) : new InLedger(0, -1);
    }

    /** Returns this range, extended to include a newly committed batch. */
    ImportedRange and(Commit commit);

    /**
     * Returns whether this range contains the stored entry for one operation of a batch that the database already had.
     *
     * @param existing the earlier commit that the batch repeats
     * @param operation the index of the operation in the batch
     */
    boolean contains(Commit existing, int operation);

    /**
     * Returns, for each of the given puts, whether this range contains the entry that a write-once table already has
     * for its key.
     */
    List<Boolean> contains(ImportDatabase db, List<OperationLine> stored) throws IOException;

    /**
     * The range in an unsharded database: the sequence numbers from {@code first} to {@code last}, inclusive. It is
     * empty if {@code last} is -1.
     */
    record InLedger(long first, long last) implements ImportedRange {
        @Override
        public ImportedRange and(Commit commit) {
            return new InLedger(last < 0 ? commit.sequence() : first, commit.sequence() + commit.entries() - 1);
        }

        @Override
        public boolean contains(Commit existing, int operation) {
            return contains(existing.sequence() + operation);
        }

        @Override
        public List<Boolean> contains(ImportDatabase db, List<OperationLine> stored) throws IOException {
            return last < 0
                    ? Collections.nCopies(stored.size(), false)
                    : NewestRevisions.of(db.now(), stored, (put, found) -> found != null && contains(found.sequence()));
        }

        private boolean contains(long sequence) {
            return first <= sequence && sequence <= last;
        }
    }

    /**
     * The range in a sharded database: the entries that are not in a cross-shard snapshot from before the run. Sequence
     * numbers cannot delimit it, because each shard has its own.
     *
     * @param before the cross-shard snapshot from before the run's first batch
     * @param first the commit time of the first batch, in microseconds since the epoch
     * @param last the commit time of the last batch, or -1 if the range is empty
     */
    record InShards(Cut before, long first, long last) implements ImportedRange {
        @Override
        public ImportedRange and(Commit commit) {
            return new InShards(before, last < 0 ? commit.timestamp() : first, Math.max(last, commit.timestamp()));
        }

        @Override
        public boolean contains(Commit existing, int operation) {
            return first <= existing.timestamp() && existing.timestamp() <= last;
        }

        @Override
        public List<Boolean> contains(ImportDatabase db, List<OperationLine> stored) throws IOException {
            return last < 0
                    ? Collections.nCopies(stored.size(), false)
                    : NewestRevisions.of(db.read(ReadPoint.NOW.cut(before)), stored, (put, found) -> found == null);
        }
    }
}
