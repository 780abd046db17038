package io.blockdb.server.admin;

import io.blockdb.db.Erasure;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads a page of erasures from a replica, falling back to the older call for members of release 0.3.0. */
final class ErasurePages {
    private ErasurePages() {}

    /**
     * Returns a page of a replica's erasures. The parameters are those of {@link Reporter#erasurePage}. A page from a
     * member of release 0.3.0 may be empty although more pages follow.
     */
    static ErasurePage of(Reporter replica, boolean pendingOnly, long pendingFrom, long from, int countMax)
            throws IOException {
        try {
            return replica.erasurePage(pendingOnly, pendingFrom, from, countMax);
        } catch (NotServedException unknownCall) {
            // The member may be of release 0.3.0, so fall back to the older call. If the member does not serve the
            // shard at all, the older call throws NotServedException too.
            Reporter.Erasures found = replica.erasures(pendingOnly && pendingFrom == Long.MAX_VALUE, from - 1);
            return toPage(found, pendingOnly, pendingFrom, countMax);
        }
    }

    private static ErasurePage toPage(Reporter.Erasures found, boolean pendingOnly, long pendingFrom, int countMax) {
        List<Erasure> page = new ArrayList<>();
        long next = -1;
        for (Erasure erasure : found.page()) {
            if (page.size() == countMax) {
                return new ErasurePage(page, next);
            }
            if (erasure.pending() || erasure.sequence() >= pendingFrom) {
                page.add(pending(erasure));
            } else if (!pendingOnly) {
                page.add(erasure);
            }
            next = erasure.erasedSequence() + 1;
        }
        return new ErasurePage(page, found.more() ? next : -1);
    }

    private static Erasure pending(Erasure erasure) {
        return new Erasure(
                erasure.sequence(),
                erasure.erasedSequence(),
                erasure.table(),
                erasure.key(),
                erasure.reason(),
                erasure.author(),
                erasure.timestamp(),
                true);
    }
}
