package io.blockdb.memtable;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.testing.Seed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Chance rarely fills a node. So these tests choose sequences whose entries stay on low levels. */
@Tag("gate")
class SkipListTest {
    private static final int KEYS = 5_000;

    private static byte[] key(int number) {
        return "a common prefix %06d".formatted(number).getBytes(UTF_8);
    }

    @ParameterizedTest
    @CsvSource({"0, up", "0, down", "0, random", "1, up", "1, down", "1, random", "2, random"})
    void fullNodesSplitOnEveryLevel(int height, String order) {
        List<Integer> numbers = new ArrayList<>(IntStream.range(0, KEYS).boxed().toList());
        if (order.equals("down")) {
            Collections.reverse(numbers);
        } else if (order.equals("random")) {
            Collections.shuffle(numbers, Seed.random());
        }
        EntryList list = new EntryList(new Arena());
        Iterator<Long> sequences = LongStream.iterate(0, i -> i + 1)
                .filter(sequence -> SkipList.height(sequence) == height)
                .boxed()
                .iterator();

        for (int number : numbers) {
            byte[] key = key(2 * number);
            list.insert(key, 0, key.length, sequences.next(), key, 0, 1);
        }

        int entry = list.first();
        for (int number = 0; number < KEYS; number++, entry = list.next(entry)) {
            byte[] after = key(2 * number + 1);
            assertArrayEquals(key(2 * number), keyOf(list, entry));
            assertEquals(entry, list.before(after, after.length, Long.MAX_VALUE));
        }
        assertEquals(EntryList.NONE, entry);
    }

    /** A copy of a node's key. */
    private static byte[] keyOf(EntryList list, int node) {
        int length = list.keyLength(node);
        byte[] words = new byte[KeyAsLongs.count(length) << 3];
        list.copyKey(node, words);
        return Arrays.copyOf(words, length);
    }
}
