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
 * A page of a search: the first hits behind the position of the query, however many are added. With long keys or long
 * sorted fields it has fewer hits than the query allows, but at least one.
 *
 * <p>Threading: one thread at a time.
 */
final class TopHitsCollector {
    private static final Comparator<Hit> ORDER = (a, b) -> Arrays.compareUnsigned(a.position(), b.position());

    /** The most memory for keys and positions. */
    private static final long BYTES_MAX = 4 << 20;

    /** The most bytes of values that a page keeps, so that they need not be read again. */
    private static final long KEPT_BYTES_MAX = 1 << 20;

    private final int most;
    private final byte @Nullable [] after;

    /** The hits that came in order, or those that did not. One of the two stays empty. */
    private final List<Hit> inOrder = new ArrayList<>();

    private final PriorityQueue<Hit> lastFirst = new PriorityQueue<>(ORDER.reversed());

    /** The first position that was left out, or null. */
    private byte @Nullable [] end;

    private long bytes;
    private long keptBytes;

    TopHitsCollector(ParsedQuery query) {
        this.most = query.limit();
        this.after = query.after();
    }

    /** Adds an entry that follows all earlier ones. Returns false if the page has no room for it. */
    boolean addNext(Revision found, byte[] position) {
        byte[] value = found.value();
        keptBytes += value == null ? 0 : value.length;
        Hit hit = new Hit(found.key(), found.sequence(), position, keptBytes <= KEPT_BYTES_MAX ? found : null);
        bytes += size(hit);
        if (isOver(inOrder.size() + 1)) {
            end = position;
            return false;
        }
        inOrder.add(hit);
        return true;
    }

    /** Adds an entry in any order, if it belongs to the page. */
    void add(Revision found, byte[] position) {
        if ((after != null && Arrays.compareUnsigned(position, after) <= 0)
                || (end != null && Arrays.compareUnsigned(position, end) >= 0)) {
            return;
        }
        Hit hit = new Hit(found.key(), found.sequence(), position, null);
        lastFirst.add(hit);
        bytes += size(hit);
        while (isOver(lastFirst.size())) {
            Hit last = lastFirst.remove();
            bytes -= size(last);
            end = last.position();
        }
    }

    private boolean isOver(int hits) {
        return hits > most || (hits > 1 && bytes > BYTES_MAX);
    }

    private static long size(Hit hit) {
        return hit.key().length + (long) hit.position().length;
    }

    /** The page. Nothing is added afterwards. */
    Hits hits(long examined, @Nullable String index) {
        if (!lastFirst.isEmpty()) {
            inOrder.addAll(lastFirst);
            inOrder.sort(ORDER);
        }
        return new Hits(inOrder, inOrder.size(), end == null, examined, index);
    }
}
