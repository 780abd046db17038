package io.blockdb.imports;

import io.blockdb.db.Commit;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.util.Collections;
import java.util.List;

/** The entries that a run of an import has written. Others may have written some of them. */
public sealed interface ImportedRange {
    /** For a run that begins now. */
    static ImportedRange nothing(ImportDatabase db) throws IOException {
        return db.spansShards() ? new InShards(db.now().cut(), 0, -1) : new InLedger(0, -1);
    }

    /** Adds the entries of the next batch. */
    ImportedRange and(Commit commit);

    /** Whether it contains the entry of one operation of a batch that was already there. */
    boolean contains(Commit existing, int operation);

    /** For each put whose key a write-once table has already, whether it contains that entry. */
    List<Boolean> contains(ImportDatabase db, List<OperationLine> stored) throws IOException;

    /** The sequences from {@code first} to {@code last}. */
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
     * What a cut before the run lacks. Sequences do not help, because each shard counts its own.
     *
     * @param first the time of the first batch
     * @param last the time of the last batch, or -1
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
