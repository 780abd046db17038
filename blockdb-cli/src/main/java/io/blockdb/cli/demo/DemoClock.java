package io.blockdb.cli.demo;

import io.blockdb.db.Clocks;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/**
 * The invented time of the company's year. It never passes the real time, because no block may come from the future.
 *
 * <p>Threading: any thread.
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
