package io.blockdb.ledger;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The reader of the segment that is being read. When reading moves to another segment, the previous one is closed.
 *
 * <p>Threading: one thread at a time.
 */
final class CurrentSegmentReader implements Closeable {
    private final Opener opener;
    private @Nullable SegmentReader reader;

    /** Opens a segment. */
    interface Opener {
        Segment open(long number) throws IOException;
    }

    CurrentSegmentReader(Opener opener) {
        this.opener = opener;
    }

    /**
     * Returns the reader of a segment, and opens the segment if it is not the current one.
     *
     * @param windowSize size of a new reader's window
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

    /** Leaves the current segment to the caller, who must close it. Null if there is none. */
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
