package io.blockdb.server.feed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.service.MemoryBudget;
import org.junit.jupiter.api.Test;

class FeedMemoryBudgetTest {
    private final MemoryBudget server = new MemoryBudget(1000);
    private final FeedMemoryBudget feed = new FeedMemoryBudget(500, server.forRequest());

    @Test
    void aForcedReservationIsChargedAndRefunded() {
        assertTrue(feed.tryAcquire(500));
        feed.forceAcquire(100);
        assertEquals(600, server.taken());
        feed.release(100);
        assertEquals(500, server.taken());
    }

    @Test
    void anOversizedEventIsChargedAndRefunded() {
        assertTrue(feed.tryAcquire(800));
        assertFalse(feed.tryAcquire(1));
        assertEquals(800, server.taken());
        feed.release(800);
        assertEquals(0, server.taken());
    }

    @Test
    void bytesThatTheServerHadNoRoomForAreNotRefunded() {
        MemoryBudget.Account request = server.forRequest();
        assertTrue(request.tryTake(1000));
        assertTrue(feed.tryAcquire(200));
        feed.forceAcquire(50);
        request.close();
        assertTrue(feed.tryAcquire(100));

        feed.release(200);
        feed.release(50);
        assertEquals(100, server.taken());
        feed.release(100);
        assertEquals(0, server.taken());
    }
}
