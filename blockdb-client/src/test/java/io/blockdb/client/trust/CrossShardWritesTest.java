package io.blockdb.client.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.client.UnprovedException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The backlog of a client's transactions never forgets one silently. */
class CrossShardWritesTest {
    @Test
    void aTransactionStaysUntilItIsLocated() {
        CrossShardWrites backlog = new CrossShardWrites(1000);
        for (int i = 0; i <= 100; i++) {
            backlog.add("t" + i);
        }
        assertEquals("t0", backlog.takeOverdue());
        assertNull(backlog.takeOverdue());
        assertEquals("t0", backlog.all().get(0));
        backlog.located("t0");
        assertEquals("t1", backlog.all().get(0));
    }

    @Test
    void readsFailAfterAnOverflow() {
        CrossShardWrites backlog = new CrossShardWrites(1);
        backlog.add("a");
        assertEquals(List.of("a"), backlog.all());
        backlog.add("b");
        backlog.located("a");
        assertThrows(UnprovedException.class, backlog::all);
    }
}
