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
 * Checks that {@code index/SPANS} hides no entry. Indexes of fields, proofs and retention would skip it. The entries
 * come from the index, which is compared with the ledger.
 *
 * <p>Threading: any thread.
 */
final class SpansCheck {
    private final @Nullable TableSpans spans;
    private final AtomicReference<@Nullable Failure> first = new AtomicReference<>();

    /** @param spans what the file says; null if no scan would use it */
    SpansCheck(@Nullable TableSpans spans) {
        this.spans = spans;
    }

    /** Takes index keys with their sequences in one thread. It is fast if the keys of a table follow each other. */
    ObjLongConsumer<byte[]> newChecker() {
        return spans == null ? (key, sequence) -> {} : new Checker(spans);
    }

    /** The first entry that was hidden, if there is one. */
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
                    return; // The comparison with the ledger reports this key.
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
