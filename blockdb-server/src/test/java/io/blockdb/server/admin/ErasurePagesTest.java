package io.blockdb.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Erasure;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.raft.calls.Calls;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A member of 0.3.0 has no call for a page, and still gives the same list. */
class ErasurePagesTest {
    /** Has erased the sequences 0 to 9 by the entries 100 to 109, and sends four at a time. That of 2 is pending. */
    private static final Reporter OLDER = Calls.proxy(Reporter.class, (proxy, method, arguments) -> {
        if (!method.getName().equals("erasures")) {
            throw new NotServedException("the member does not serve " + method.getName());
        }
        List<Erasure> rest = LongStream.range((long) arguments[1] + 1, 10)
                .mapToObj(n -> new Erasure(100 + n, n, TableName.DEFAULT, new byte[1], "", "", 0, n == 2))
                .filter(erasure -> erasure.pending() || !(boolean) arguments[0])
                .toList();
        return new Reporter.Erasures(rest.stream().limit(4).toList(), rest.size() >= 4);
    });

    /** The erased sequences, with a mark behind the pending ones. */
    private static String list(boolean pendingOnly, long pendingFrom, int countMax) throws IOException {
        List<String> all = new ArrayList<>();
        for (long from = 0; from >= 0; ) {
            ErasurePage page = ErasurePages.of(OLDER, pendingOnly, pendingFrom, from, countMax);
            assertTrue(page.erasures().size() <= countMax);
            page.erasures().forEach(erasure -> all.add(erasure.erasedSequence() + (erasure.pending() ? "p" : "")));
            from = page.next();
        }
        return String.join(" ", all);
    }

    @Test
    void itsAnswersAreCutAndFiltered() throws IOException {
        for (int countMax = 1; countMax <= 5; countMax++) {
            assertEquals("0 1 2p 3 4 5 6 7 8p 9p", list(false, 108, countMax));
            assertEquals("2p 8p 9p", list(true, 108, countMax));
            assertEquals("2p", list(true, Long.MAX_VALUE, countMax));
        }
    }
}
