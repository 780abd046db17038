package io.blockdb.io;

import static io.blockdb.io.FakeMachine.DAY;
import static io.blockdb.io.FakeMachine.HOUR;
import static io.blockdb.io.FakeMachine.MINUTE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A database on a machine whose clock is repeatedly set wrong. That has no effect on a running process. A process that
 * starts with a wrong clock may treat entries as expired, but they are visible again once the clock is right.
 */
@Tag("gate")
class ClockJumpsTest {
    private static final Path ROOT = Path.of("/data/db");
    private static final TableName TABLE = TableName.of("sessions");

    private final Random random = Seed.random();
    private final MemoryFileSystem files = new MemoryFileSystem();
    private final FakeMachine machine = new FakeMachine();
    private final List<Session> sessions = new ArrayList<>();

    private int names;

    /** When the clock was set wrong while the process ran. */
    private long wrongSince;

    /** When the newest block was written with a clock that was not slow. */
    private long dated;

    /**
     * A write with a time to live and a request id.
     *
     * @param begin earliest start of the lifetime
     */
    private record Session(String name, long begin, long lifetime, Commit commit) {}

    private Options options() {
        return Options.defaults()
                .withEnvironment(new Environment(files, new ProcessClock(machine), new Random(1)::nextBytes))
                .withDiskReserve(0);
    }

    @Test
    void losesNothingAndWritesNothingTwice() throws IOException {
        try (BlockDb db = BlockDb.open(ROOT, options())) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            dated = machine.real;
        }
        for (int run = 0; run < 30; run++) {
            boolean wrongFromTheStart = random.nextInt(3) == 0;
            machine.error = wrongFromTheStart ? error() : 0;
            try (BlockDb db = BlockDb.open(ROOT, options())) {
                for (int step = random.nextInt(30); step > 0; step--) {
                    machine.real += (long) (random.nextDouble() * 4 * MINUTE);
                    if (!wrongFromTheStart) {
                        jump();
                    }
                    write(db, wrongFromTheStart);
                    if (!wrongFromTheStart) {
                        check(db);
                    }
                }
            }
            machine.real += (long) (random.nextDouble() * 3 * HOUR);
        }
        machine.error = 0;
        try (BlockDb db = BlockDb.open(ROOT, options())) {
            check(db);
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        }
    }

    private long error() {
        long size = MINUTE + (long) (random.nextDouble() * (random.nextBoolean() ? 400 * DAY : HOUR));
        return random.nextBoolean() ? size : -size;
    }

    /** Sets the clock wrong, or correct again within ten minutes. */
    private void jump() {
        if (machine.error != 0 && (machine.real - wrongSince > 5 * MINUTE || random.nextInt(4) == 0)) {
            machine.error = 0;
        } else if (machine.error == 0 && random.nextInt(4) == 0) {
            machine.error = error();
            wrongSince = machine.real;
        }
    }

    private void write(BlockDb db, boolean wrong) throws IOException {
        long lifetime = MINUTE + (long) (random.nextDouble() * (random.nextBoolean() ? HOUR : 2 * DAY));
        String name = "session" + names++;
        boolean slow = wrong && machine.error < 0;
        if (!slow) {
            dated = machine.real;
        }
        Commit commit = db.write(batch(name, db.expiryAfter(Duration.of(lifetime, ChronoUnit.MICROS))));
        sessions.add(new Session(name, dated, lifetime, commit));
    }

    private static WriteBatch batch(String name, long expiresAt) {
        return new WriteBatch()
                .put(TABLE, name.getBytes(UTF_8), name.getBytes(UTF_8), expiresAt)
                .requestId(name);
    }

    /**
     * Compares the sessions with the real time: those that have time left exist, and a repeated request is written
     * once.
     */
    private void check(BlockDb db) throws IOException {
        for (Session session : sessions) {
            if (machine.real < session.begin() + session.lifetime()) {
                assertNotNull(db.get(TABLE, session.name().getBytes(UTF_8)), session::toString);
            }
        }
        Session again = sessions.get(random.nextInt(sessions.size()));
        if (machine.real < again.begin() + DAY) {
            Commit commit = db.write(batch(again.name(), db.expiryAfter(Duration.ofDays(9))));
            assertEquals(again.commit().sequence(), commit.sequence(), again::toString);
            assertTrue(commit.existing());
        }
        checkDelete(db, random.nextInt(sessions.size()));
    }

    /** Exactly the entries that can be read can be deleted. */
    private void checkDelete(BlockDb db, int number) throws IOException {
        byte[] key = sessions.get(number).name().getBytes(UTF_8);
        if (db.get(TABLE, key) == null) {
            assertThrows(RefusedException.class, () -> db.delete(TABLE, key));
        } else if (random.nextInt(10) == 0 && sessions.size() > 1) {
            db.delete(TABLE, key);
            sessions.remove(number);
        }
    }
}
