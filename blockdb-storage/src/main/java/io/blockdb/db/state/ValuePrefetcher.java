package io.blockdb.db.state;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.KeyBytes;
import io.blockdb.db.index.IndexValue;
import io.blockdb.ledger.DiskPrefetcher;
import io.blockdb.ledger.ValueBatch;
import io.blockdb.ledger.ValueLocation;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the values that a {@link KeyCursor} will probably need next from the ledger, in batches. A second cursor runs
 * ahead to find their places. It only guesses: the first cursor decides what is shown, and reports failures.
 *
 * <p>Threading: one thread at a time.
 */
final class ValuePrefetcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ValuePrefetcher.class);

    /** Limits the walk over revisions and keys that are not shown. */
    private static final int STEPS_MAX = 4 * ValueBatch.VALUES_MAX;

    private final long entries;
    private final long timeMicros;
    private final EntryCursor scout;
    private final byte @Nullable [] end;
    private final ValueBatch batch;
    private final ValueLocation[] places = new ValueLocation[ValueBatch.VALUES_MAX];
    private boolean failed;

    /**
     * @param scout over the entries of the table; closed together with this
     * @param end the first key after the range, or null
     * @param entries the first sequence that the first cursor does not see
     * @param timeMicros the time at which it reads
     */
    ValuePrefetcher(ValueBatch batch, EntryCursor scout, byte @Nullable [] end, long entries, long timeMicros) {
        this.entries = entries;
        this.timeMicros = timeMicros;
        this.scout = scout;
        this.end = end;
        this.batch = batch;
    }

    /** The value of the entry at which the first cursor is, or null if the caller must read it. */
    byte @Nullable [] value(byte[] key, long sequence, ValueLocation place) throws IOException {
        if (!failed && !batch.reaches(place)) {
            try {
                batch.read(places, findPlaces(key, sequence, places.length, true));
            } catch (IOException e) {
                fail(e);
            }
        }
        return batch.reaches(place) ? batch.take() : null;
    }

    /** Starts the disk's reads for some values, from the entry at which the first cursor is. Returns their number. */
    int prefetch(DiskPrefetcher disk, byte[] key, long sequence, int most) {
        try {
            int count = failed ? 0 : findPlaces(key, sequence, most, false);
            disk.start(places, count);
            return count;
        } catch (IOException e) {
            fail(e);
            return 0;
        }
    }

    private void fail(IOException cause) {
        failed = true;
        LOG.debug("this cursor reads no more values ahead", cause);
    }

    /** Collects the places of the next values, from an entry on, and returns their number. */
    private int findPlaces(byte[] key, long sequence, int most, boolean forBatch) throws IOException {
        boolean there = (scout.valid() && scout.sequence() == sequence) || scout.seek(key, sequence);
        byte[] last = {};
        int count = 0;
        for (int steps = 0; there && steps < STEPS_MAX; steps++, there = scout.next()) {
            EntryCursor entry = scout.source();
            int from = entry.keyOffset();
            if (entry.sequence() >= entries
                    || Arrays.equals(entry.keyArray(), from, from + entry.keyLength(), last, 0, last.length)) {
                continue;
            }
            last = last.length == entry.keyLength() ? last : new byte[entry.keyLength()];
            KeyBytes.copy(entry.keyArray(), from, last, 0, last.length);
            if (count == most || (end != null && Arrays.compareUnsigned(last, end) >= 0)) {
                break;
            }
            IndexValue value = IndexValue.decode(entry);
            ValueLocation place = value.place();
            if (place != null && (!forBatch || ValueBatch.accepts(place)) && !value.hides(timeMicros)) {
                places[count++] = place;
            }
        }
        return count;
    }

    @Override
    public void close() {
        scout.close();
    }
}
