package io.blockdb.raft.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class RecentHashesTest {
    private final RecentHashes recent = new RecentHashes();

    private static Hash hash(long number) {
        return Hash.of(ByteBuffer.allocate(Hash.LENGTH)
                .putLong(Hash.LENGTH - Long.BYTES, number)
                .array());
    }

    @Test
    void onlyAnotherHashOfOneOfTheNewestBlocksContradicts() {
        long newest = 2 * RecentHashes.CAPACITY + 10;
        for (long blocks = 1; blocks <= newest; blocks++) {
            recent.put(blocks, hash(blocks));
        }

        for (long blocks = -1; blocks <= newest + RecentHashes.CAPACITY; blocks++) {
            boolean remembered = newest - RecentHashes.CAPACITY < blocks && blocks <= newest;
            assertFalse(recent.contradicts(blocks, hash(blocks)), "block " + blocks);
            assertEquals(remembered, recent.contradicts(blocks, hash(blocks + 1)), "block " + blocks);
        }
    }

    @Test
    void nothingContradictsAtFirstOrAfterClearing() {
        assertFalse(recent.contradicts(0, hash(1)));
        assertFalse(recent.contradicts(-1, hash(1)));
        recent.put(5, hash(5));
        assertTrue(recent.contradicts(5, hash(6)));

        recent.clear();

        assertFalse(recent.contradicts(5, hash(6)));
    }
}
