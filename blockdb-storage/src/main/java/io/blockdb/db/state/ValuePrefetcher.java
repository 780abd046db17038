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
 * Reads ahead for a {@link KeyCursor}: fetches the values that the scan will probably need next from the ledger, in
 * batches. A second index cursor runs ahead to find their locations. This is only speculative, so the {@link KeyCursor}
 * still decides what is returned, and reports any failure.
 *
 * <p>Threading: not thread-safe.
 */
final class ValuePrefetcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ValuePrefetcher.class);

    /**
     * The most index entries examined per read-ahead. It bounds the time spent on old revisions and on deleted keys.
     */
    private static final int STEPS_MAX = 4 * ValueBatch.VALUES_MAX;

    private final long entries;
    private final long timeMicros;
    private final EntryCursor lookahead;
    private final byte @Nullable [] end;
    private final ValueBatch batch;
    private final ValueLocation[] locations = new ValueLocation[ValueBatch.VALUES_MAX];
    private boolean failed;

    /**
     * Creates a prefetcher for one scan.
     *
     * @param lookahead a second index cursor over the table, which {@link #close} closes
     * @param end the exclusive upper bound of the scan's key range, or null if it has none
     * @param entries the first sequence that the scan does not see
     * @param timeMicros the time at which the scan evaluates expiry
     */
    ValuePrefetcher(ValueBatch batch, EntryCursor lookahead, byte @Nullable [] end, long entries, long timeMicros) {
        this.entries = entries;
        this.timeMicros = timeMicros;
        this.lookahead = lookahead;
        this.end = end;
        this.batch = batch;
    }

    /**
     * Returns the value of the scan's current entry, and first reads a new batch of values if necessary. Returns null
     * if the caller must read the value itself.
     */
    byte @Nullable [] value(byte[] key, long sequence, ValueLocation location) throws IOException {
        if (!failed && !batch.reaches(location)) {
            try {
                batch.read(locations, findLocations(key, sequence, locations.length, true));
            } catch (IOException e) {
                fail(e);
            }
        }
        return batch.reaches(location) ? batch.take() : null;
    }

    /**
     * Starts asynchronous disk reads for up to {@code max} values, beginning with the scan's current entry. Returns the
     * number of values.
     */
    int prefetch(DiskPrefetcher disk, byte[] key, long sequence, int max) {
        try {
            int count = failed ? 0 : findLocations(key, sequence, max, false);
            disk.start(locations, count);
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

    /**
     * Fills {@link #locations} with the ledger locations of up to {@code max} visible values, beginning at the given
     * entry. Returns how many were found.
     */
    private int findLocations(byte[] key, long sequence, int max, boolean forBatch) throws IOException {
        boolean positioned = (lookahead.valid() && lookahead.sequence() == sequence) || lookahead.seek(key, sequence);
        byte[] last = {};
        int count = 0;
        for (int steps = 0; positioned && steps < STEPS_MAX; steps++, positioned = lookahead.next()) {
            EntryCursor entry = lookahead.source();
            int from = entry.keyOffset();
            if (entry.sequence() >= entries
                    || Arrays.equals(entry.keyArray(), from, from + entry.keyLength(), last, 0, last.length)) {
                continue;
            }
            last = last.length == entry.keyLength() ? last : new byte[entry.keyLength()];
            KeyBytes.copy(entry.keyArray(), from, last, 0, last.length);
            if (count == max || (end != null && Arrays.compareUnsigned(last, end) >= 0)) {
                break;
            }
            IndexValue value = IndexValue.decode(entry);
            ValueLocation location = value.place();
            if (location != null && (!forBatch || ValueBatch.accepts(location)) && !value.hides(timeMicros)) {
                locations[count++] = location;
            }
        }
        return count;
    }

    @Override
    public void close() {
        lookahead.close();
    }
}
