package io.blockdb.cli.imports;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * A clock that follows the database's time, used to convert the time to live in an input line to an expiry time. It
 * queries the database only once, on first use, and then advances with the local monotonic clock.
 *
 * <p>Not thread-safe.
 */
public final class LifetimeClock implements InstantSource {
    private final TimeSource database;
    private final long createdNanos = System.nanoTime();
    private @Nullable Instant databaseTimeAtCreation;

    /** Supplies the database's current time, in microseconds since the Unix epoch. */
    public interface TimeSource {
        long micros() throws IOException;
    }

    public LifetimeClock(TimeSource database) {
        this.database = database;
    }

    @Override
    public Instant instant() {
        Instant known = databaseTimeAtCreation;
        if (known == null) {
            try {
                known = Instant.EPOCH.plus(database.micros(), ChronoUnit.MICROS).minusNanos(elapsed());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            databaseTimeAtCreation = known;
        }
        return known.plusNanos(elapsed());
    }

    private long elapsed() {
        return System.nanoTime() - createdNanos;
    }
}
