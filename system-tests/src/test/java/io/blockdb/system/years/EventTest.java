package io.blockdb.system.years;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class EventTest {
    @Test
    void threeSeedsTakeAllEventsAndEachLastsTenYears() {
        Set<Event> taken = EnumSet.noneOf(Event.class);
        for (long seed = 1; seed <= 3; seed++) {
            List<Event> plan = Event.plan(seed);
            assertTrue(Story.SEASON.multipliedBy(plan.size()).compareTo(Story.TEN_YEARS) > 0, plan::toString);
            taken.addAll(plan);
        }
        assertEquals(EnumSet.allOf(Event.class), taken);
    }
}
