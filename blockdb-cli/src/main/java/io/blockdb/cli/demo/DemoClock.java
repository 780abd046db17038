package io.blockdb.cli.demo;

import io.blockdb.db.Clocks;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/**
 * A simulated clock that dates the demo's entries across the fictional company's year. It is capped at the real time,
 * because no block may have a timestamp in the future.
 *
 * <p>Threading: thread-safe.
 */
final class DemoClock implements InstantSource {
    private final InstantSource real = Clocks.calendar();
    private volatile LocalDateTime time = DemoCompany.FIRST_DAY.atTime(7, 30);

    void set(LocalDateTime utc) {
        time = utc;
    }

    @Override
    public Instant instant() {
        Instant invented = time.toInstant(ZoneOffset.UTC);
        Instant now = real.instant();
        return invented.isBefore(now) ? invented : now;
    }
}
