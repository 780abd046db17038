package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A database that was written while the clock was ahead, and one whose clock is slow. */
class WrongClockTest {
    private static final TableName TABLE = TableName.of("sessions");
    private static final byte[] KEY = "key".getBytes(UTF_8);
    private static final byte[] VALUE = "value".getBytes(UTF_8);
    private static final long MINUTE = 60_000_000;
    private static final long DAY = 24 * 60 * MINUTE;
    private static final long NOW = 1_700_000_000_000_000L;

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final AtomicLong clock = new AtomicLong(NOW);
    private final Options options = Options.defaults()
            .withEnvironment(new Environment(files, clock::get, new Random(1)::nextBytes))
            .withDiskReserve(0);

    @BeforeEach
    void create() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            db.write(session(NOW + 4 * MINUTE));
        }
    }

    private static WriteBatch session(long expiresAt) {
        return new WriteBatch().put(TABLE, KEY, VALUE, expiresAt).requestId("request");
    }

    /** Writes once while the clock is ahead. Then the clock is correct again. */
    private BlockDb afterAWriteAhead(long ahead) throws IOException {
        clock.set(NOW + ahead);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            db.put("ahead".getBytes(UTF_8), VALUE);
        }
        clock.set(NOW + MINUTE);
        return BlockDb.open(Workload.ROOT, options);
    }

    @Test
    void keysThatHaveNotExpiredCanBeReadAndDeleted() throws IOException {
        try (BlockDb db = afterAWriteAhead(30 * DAY)) {
            assertArrayEquals(VALUE, db.get(TABLE, KEY));
            assertArrayEquals(VALUE, db.snapshotAt(2).get(TABLE, KEY));
            db.delete(TABLE, KEY);
            assertNull(db.get(TABLE, KEY));
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        }
    }

    @Test
    void keysExpireOnceTheirTimeIsOver() throws IOException {
        try (BlockDb db = afterAWriteAhead(30 * DAY)) {
            clock.set(NOW + 4 * MINUTE);
            assertNull(db.get(TABLE, KEY));
            RefusedException refused = assertThrows(RefusedException.class, () -> db.delete(TABLE, KEY));
            assertEquals(RefusedException.Reason.KEY_ABSENT, refused.reason());
        }
    }

    @Test
    void futureExpiryIsAccepted() throws IOException {
        try (BlockDb db = afterAWriteAhead(30 * DAY)) {
            byte[] other = "other".getBytes(UTF_8);
            db.write(new WriteBatch().put(TABLE, other, VALUE, clock.get() + MINUTE));
            assertArrayEquals(VALUE, db.get(TABLE, other));
            clock.addAndGet(MINUTE);
            assertNull(db.get(TABLE, other));
            WriteBatch expired = new WriteBatch().put(TABLE, other, VALUE, clock.get());
            RefusedException refused = assertThrows(RefusedException.class, () -> db.write(expired));
            assertEquals(RefusedException.Reason.EXPIRED, refused.reason());
        }
    }

    @Test
    void aRepeatedRequestIsWrittenOnce() throws IOException {
        try (BlockDb db = afterAWriteAhead(30 * DAY)) {
            long entries = db.stats().entries();
            assertTrue(db.write(session(NOW + 5 * MINUTE)).existing());
            assertEquals(entries, db.stats().entries());
            clock.set(NOW + DAY);
            assertTrue(!db.write(session(NOW + 2 * DAY)).existing());
        }
    }

    @Test
    void lifetimeBeginsAtTheLaterOfClockAndNewestBlock() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            clock.set(NOW + MINUTE);
            assertEquals(NOW + 2 * MINUTE, db.expiryAfter(Duration.ofMinutes(1)));
            clock.set(NOW - 5 * DAY);
            assertEquals(NOW + MINUTE, db.expiryAfter(Duration.ofMinutes(1)));
        }
    }

    @Test
    void openingReportsASlowClock() throws IOException {
        clock.set(NOW - 2 * DAY);
        String note = onlyNote();
        assertTrue(note.contains("2023-11-12T22:13:20Z"), note);
        assertTrue(note.contains("2023-11-14T22:13:20Z, 2 days later"), note);
        try (BlockDb reader = BlockDb.open(Workload.ROOT, options.withReadOnly(true))) {
            assertEquals(List.of(), reader.recoveryNotes());
        }
    }

    @Test
    void openingReportsAPauseOfMoreThanAYear() throws IOException {
        clock.set(NOW + 800 * DAY);
        String note = onlyNote();
        assertTrue(note.contains("800 days earlier"), note);
    }

    private String onlyNote() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            assertEquals(1, db.recoveryNotes().size(), db.recoveryNotes()::toString);
            return db.recoveryNotes().get(0);
        }
    }

    @Test
    void openingIsSilentAfterAnOrdinaryPause() throws IOException {
        for (long pause : new long[] {-5_000_000, 0, MINUTE, 17 * DAY, 300 * DAY}) {
            clock.set(NOW + pause);
            try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
                assertEquals(List.of(), db.recoveryNotes());
            }
        }
    }
}
