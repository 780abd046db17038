package io.blockdb.db.stateproofs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.proof.StateTree.Span;
import org.junit.jupiter.api.Test;

class MergeProgressTest {
    private static final long SIZE = 1 << 20;
    private static final Span SPAN = new Span(0, SIZE);

    private final MergeProgress progress = new MergeProgress();

    /** A merge of 40 seconds, of which a quarter is done. */
    MergeProgressTest() {
        progress.report(SPAN, 0, 100);
        progress.report(SPAN, 0.25, 110);
    }

    @Test
    void mergeLatenessGrowsWithTheWritesAheadOfTheMerge() {
        assertEquals(0, progress.lateSeconds(SIZE, SIZE + SIZE / 64, 110));
        assertEquals(10, progress.lateSeconds(SIZE, SIZE + SIZE / 32, 110));
        assertEquals(30, progress.lateSeconds(SIZE, SIZE + SIZE / 10, 110));
    }

    @Test
    void aMergeCountsBeforeItBegins() {
        assertEquals(40, progress.lateSeconds(2 * SIZE - 1, 2 * SIZE + SIZE / 16, 500));
    }

    @Test
    void oneSlowShortMergeHardlyChangesTheEstimateForALongOne() {
        Span small = new Span(SIZE, SIZE + RunMerger.LARGE);
        progress.report(small, 0, 100);
        progress.report(small, 0.8, 110); // Five times as long for each record.

        assertEquals(10, progress.lateSeconds(SIZE, SIZE + SIZE / 32, 110), 8);
    }

    @Test
    void aMergeThatHangsOrHasEndedDoesNotCount() {
        assertEquals(0, progress.lateSeconds(SIZE, SIZE + SIZE / 32, 121));
        progress.report(SPAN, 1, 122);
        assertEquals(0, progress.lateSeconds(SIZE, SIZE + SIZE / 32, 122));
    }
}
