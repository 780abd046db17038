package io.blockdb.system.cluster;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.system.cluster.TransactionHistory.Committed;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The check that the tests of shards rely on finds what it should. */
final class TransactionHistoryTest {
    private static final Map<String, String> OLD = Map.of("a", "0", "b", "0");
    private static final Map<String, String> NEW = Map.of("a", "1", "b", "1");

    /** Checks a transaction beside one that changes both keys between the times 10 and 20. */
    private static String problem(long begun, long ended, Map<String, String> reads, Map<String, String> writes) {
        TransactionHistory history = new TransactionHistory(OLD);
        history.add(new Committed(-1, 10, 20, OLD, NEW));
        history.add(new Committed(-1, begun, ended, reads, writes));
        return history.problemInAnyOrder();
    }

    @Test
    void aConcurrentReaderMayComeBeforeOrAfter() {
        assertNull(problem(15, 25, OLD, Map.of()));
        assertNull(problem(5, 15, NEW, Map.of()));
    }

    @Test
    void findsStaleEarlyAndTornReadsAndLostUpdates() {
        assertNotNull(problem(21, 25, OLD, Map.of()));
        assertNotNull(problem(5, 9, NEW, Map.of()));
        assertNotNull(problem(10, 20, Map.of("a", "1", "b", "0"), Map.of()));
        assertNotNull(problem(10, 20, Map.of("a", "0"), Map.of("a", "2")));
    }
}
