package io.blockdb.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Seed;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A writer that is infinitely faster than the disk, and stops only at a high backlog. */
@Tag("gate")
final class CompactionBacklogTest {
    private static final int FILE_ENTRIES = 60;
    private static final CompactionOptions OPTIONS =
            new CompactionOptions(4, FILE_ENTRIES * IndexSimulation.ENTRY_BYTES);
    private static final int STEPS = 20;

    private final IndexSimulation index = new IndexSimulation(OPTIONS);

    @ParameterizedTest
    @ValueSource(ints = {3, FILE_ENTRIES / 3, FILE_ENTRIES})
    void theWriterGoesOnDuringCompactionsAndLevel0IsNeverFull(int flushed) {
        Random random = Seed.random();
        writeWhileAllowed(random, flushed, null, 0);
        for (int round = 0; round < 150; round++) {
            Compaction running = index.pick();
            assertNotNull(running, "the writer waits, so there must be work");
            int flushes = 0;
            for (int step = 1; step <= STEPS; step++) {
                flushes += writeWhileAllowed(random, flushed, running, (double) step / STEPS);
            }
            assertTrue(flushes > 0 || running.level() > 0 || running.upper().size() < 4, "the writer stood still");
            index.apply(running);
            writeWhileAllowed(random, flushed, null, 0);
        }
        index.check();
    }

    private int writeWhileAllowed(Random random, int entries, Compaction running, double progress) {
        int flushes = 0;
        for (; CompactionBacklog.of(OPTIONS, index.version(), running, progress) < 0.95; flushes++) {
            index.flush(random.ints(entries, 0, 10_000_000).boxed().toList());
            assertTrue(
                    index.version().level(0).size() < OPTIONS.level0Max(),
                    index.version().toString());
        }
        return flushes;
    }

    @Test
    void aLargeOldExcessAloneSlowsNoWriter() {
        assertEquals(0, CompactionBacklog.of(OPTIONS, index.version(), null, 0));
        index.put(1, IntStream.range(0, 100 * FILE_ENTRIES).boxed().toList());
        double backlog = CompactionBacklog.of(OPTIONS, index.version(), null, 0);
        assertTrue(backlog > 0.25 && backlog < 0.5, "backlog " + backlog);
    }
}
