package io.blockdb.db.verify;

import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.index.TableSpans;
import io.blockdb.db.index.TableSpansFile;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that every entry lies within the spans that {@code index/SPANS} records for its table. Secondary indexes,
 * state proofs and retention scan only those spans, and would miss an entry outside them. The entries come from the
 * index, which is itself compared with the ledger.
 *
 * <p>Threading: thread-safe.
 */
final class SpansCheck {
    private final @Nullable TableSpans spans;
    private final AtomicReference<@Nullable Failure> first = new AtomicReference<>();

    /**
     * Creates the check.
     *
     * @param spans the file's content; null if no scan would use the file, in which case nothing is checked
     */
    SpansCheck(@Nullable TableSpans spans) {
        this.spans = spans;
    }

    /**
     * Returns a consumer of index keys and their sequences, for use by one thread. It is fastest if each table's keys
     * arrive consecutively.
     */
    ObjLongConsumer<byte[]> newChecker() {
        return spans == null ? (key, sequence) -> {} : new Checker(spans);
    }

    /** Returns a failure for the first entry found outside its table's spans; empty if there is none. */
    List<Failure> failures() {
        Failure found = first.get();
        return found == null ? List.of() : List.of(found);
    }

    private final class Checker implements ObjLongConsumer<byte[]> {
        private final TableSpans stored;
        private byte[] prefix = {};
        private LongPredicate covered = sequence -> true;

        Checker(TableSpans stored) {
            this.stored = stored;
        }

        @Override
        public void accept(byte[] key, long sequence) {
            int length = prefix.length;
            if (length == 0 || key.length < length || !Arrays.equals(key, 0, length, prefix, 0, length)) {
                TableName table;
                try {
                    table = TableName.ofIndexKey(key, 0, key.length);
                } catch (IllegalArgumentException forged) {
                    return; // The key is malformed. The comparison of the index with the ledger reports it.
                }
                prefix = Arrays.copyOf(key, table.indexPrefixLength());
                covered = stored.coverage(table);
            }
            if (!covered.test(sequence) && first.get() == null) {
                String reason = "the entry of sequence " + sequence + " is outside the spans of its table '"
                        + TableName.ofIndexKey(key, 0, key.length) + "'";
                first.compareAndSet(null, new Failure(TableSpansFile.PATH, 0, -1, reason));
            }
        }
    }
}
