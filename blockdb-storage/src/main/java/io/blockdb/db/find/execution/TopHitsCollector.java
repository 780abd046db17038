package io.blockdb.db.find.execution;

import io.blockdb.db.Hits;
import io.blockdb.db.Hits.Hit;
import io.blockdb.db.Revision;
import io.blockdb.db.find.ParsedQuery;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Collects one page of a query's results (top-k): the first hits after the query's start position, however many are
 * added. If keys or sort values are long, the page has fewer hits than the query's limit, but at least one.
 *
 * <p>Threading: not thread-safe.
 */
final class TopHitsCollector {
    private static final Comparator<Hit> ORDER = (a, b) -> Arrays.compareUnsigned(a.position(), b.position());

    /** The maximum total size of a page's keys and positions, in bytes. */
    private static final long BYTES_MAX = 4 << 20;

    /** The maximum total size, in bytes, of the values that a page retains so that they need not be read again. */
    private static final long KEPT_BYTES_MAX = 1 << 20;

    private final int maxHits;
    private final byte @Nullable [] after;

    /**
     * The hits that {@link #addNext} has received in order. A query fills either this list or {@link #lastFirst}, the
     * heap of {@link #add}.
     */
    private final List<Hit> inOrder = new ArrayList<>();

    private final PriorityQueue<Hit> lastFirst = new PriorityQueue<>(ORDER.reversed());

    /** The position of the first hit that did not fit on the page, or null if all have so far. */
    private byte @Nullable [] end;

    private long bytes;
    private long keptBytes;

    TopHitsCollector(ParsedQuery query) {
        this.maxHits = query.limit();
        this.after = query.after();
    }

    /** Appends a hit that sorts after all earlier ones. Returns false if the page is full. */
    boolean addNext(Revision found, byte[] position) {
        byte[] value = found.value();
        keptBytes += value == null ? 0 : value.length;
        Hit hit = new Hit(found.key(), found.sequence(), position, keptBytes <= KEPT_BYTES_MAX ? found : null);
        bytes += size(hit);
        if (exceedsPage(inOrder.size() + 1)) {
            end = position;
            return false;
        }
        inOrder.add(hit);
        return true;
    }

    /** Offers a hit in any order. It is kept if it belongs on the page, which may evict later hits. */
    void add(Revision found, byte[] position) {
        if ((after != null && Arrays.compareUnsigned(position, after) <= 0)
                || (end != null && Arrays.compareUnsigned(position, end) >= 0)) {
            return;
        }
        Hit hit = new Hit(found.key(), found.sequence(), position, null);
        lastFirst.add(hit);
        bytes += size(hit);
        while (exceedsPage(lastFirst.size())) {
            Hit last = lastFirst.remove();
            bytes -= size(last);
            end = last.position();
        }
    }

    private boolean exceedsPage(int hits) {
        return hits > maxHits || (hits > 1 && bytes > BYTES_MAX);
    }

    private static long size(Hit hit) {
        return hit.key().length + (long) hit.position().length;
    }

    /** Returns the finished page. No hit may be added afterwards. */
    Hits hits(long examined, @Nullable String index) {
        if (!lastFirst.isEmpty()) {
            inOrder.addAll(lastFirst);
            inOrder.sort(ORDER);
        }
        return new Hits(inOrder, inOrder.size(), end == null, examined, index);
    }
}
