package io.blockdb.cli.imports;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * The clock by which a database counts lifetimes, for input lines with a time to live. The database is asked for its
 * time once, when the first such line is read.
 *
 * <p>Threading: one thread at a time.
 */
public final class LifetimeClock implements InstantSource {
    private final TimeSource database;
    private final long readNanos = System.nanoTime();
    private @Nullable Instant begin;

    /** The time of the database, in microseconds since the Unix epoch. */
    public interface TimeSource {
        long micros() throws IOException;
    }

    public LifetimeClock(TimeSource database) {
        this.database = database;
    }

    @Override
    public Instant instant() {
        Instant known = begin;
        if (known == null) {
            try {
                known = Instant.EPOCH.plus(database.micros(), ChronoUnit.MICROS).minusNanos(elapsed());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            begin = known;
        }
        return known.plusNanos(elapsed());
    }

    private long elapsed() {
        return System.nanoTime() - readNanos;
    }
}
