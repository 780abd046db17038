package io.blockdb.ledger;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one segment open for a sequential scan, and closes it when the scan moves to another segment.
 *
 * <p>Threading: not thread-safe.
 */
final class CurrentSegmentReader implements Closeable {
    private final Opener opener;
    private @Nullable SegmentReader reader;

    /** Opens the segment with a given number. The caller closes it. */
    interface Opener {
        Segment open(long number) throws IOException;
    }

    CurrentSegmentReader(Opener opener) {
        this.opener = opener;
    }

    /**
     * Returns a reader for segment {@code number}. If that is not the current segment, closes the current one and opens
     * the new one.
     *
     * @param windowSize the size in bytes of a new reader's buffer
     */
    SegmentReader at(long number, int windowSize) throws IOException {
        SegmentReader current = reader;
        if (current == null || current.segment().number() != number) {
            close();
            current = new SegmentReader(opener.open(number), windowSize);
            reader = current;
        }
        return current;
    }

    /** Returns the open segment, or null if there is none, and makes the caller responsible for closing it. */
    @Nullable
    Segment detach() {
        SegmentReader current = reader;
        reader = null;
        return current == null ? null : current.segment();
    }

    @Override
    public void close() throws IOException {
        Segment current = detach();
        if (current != null) {
            current.close();
        }
    }
}
