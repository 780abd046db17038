package io.blockdb.db.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.manifest.ExpiryIndex.Span;
import io.blockdb.testing.Seed;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A list of spans never loses a sequence, and stays small. */
@Tag("gate")
class SpanListTest {
    private static List<Span> spansOf(SpanList list) {
        List<Span> spans = new ArrayList<>();
        for (Span span = list.next(0); span != null; span = list.next(span.end())) {
            spans.add(span);
        }
        return spans;
    }

    private static BitSet sequencesOf(SpanList list) {
        BitSet sequences = new BitSet();
        spansOf(list).forEach(span -> sequences.set((int) span.first(), (int) span.end()));
        return sequences;
    }

    @Test
    void itContainsWhatWasAddedInAnyOrderAndIsExactUntilItIsFull() throws CorruptionException {
        Random random = Seed.random();
        for (int round = 0; round < 200; round++) {
            SpanList list = new SpanList();
            BitSet added = new BitSet();
            for (int count = 1; count <= 100; count++) {
                int first = random.nextInt(2000);
                int end = first + random.nextInt(random.nextInt(10) == 0 ? 100 : 3);
                list.add(first, end);
                added.set(first, end);

                BitSet lost = (BitSet) added.clone();
                lost.andNot(sequencesOf(list));
                assertEquals(new BitSet(), lost);
                assertTrue(spansOf(list).size() <= SpanList.SPANS_MAX);
                assertTrue(count > SpanList.SPANS_MAX || added.equals(sequencesOf(list)));
            }
            ByteWriter out = new ByteWriter(16);
            list.encode(out);
            assertEquals(spansOf(list), spansOf(SpanList.decode(new ByteReader("", 0, out.array(), 0, out.size()))));
        }
    }

    @Test
    void theNewestSpansStayExact() {
        SpanList list = new SpanList();
        for (long sequence = 0; sequence <= 1_000_000; sequence += 100) {
            list.add(sequence, sequence + 1);
        }
        assertEquals(new Span(999_900, 999_901), list.next(999_801));
        assertEquals(new Span(1_000_000, 1_000_001), list.next(999_901));
        assertNull(list.next(1_000_001));
    }
}
