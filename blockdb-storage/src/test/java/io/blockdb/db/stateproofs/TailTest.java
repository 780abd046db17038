package io.blockdb.db.stateproofs;

import static io.blockdb.db.fixtures.ProvedFixture.TITLES;
import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static io.blockdb.db.fixtures.ProvedFixture.fill;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.ProvedFixture;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.ProvedTail;
import io.blockdb.proof.evidence.TailVerifier;
import io.blockdb.proof.evidence.TailedProof;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Proved gets while the next root is not due. The clock moves only when a test moves it. */
class TailTest {
    private static final long PAUSE_MILLIS = 5;

    private final AtomicLong nanos = new AtomicLong();
    private BlockDb db;
    private TailedProof sent;
    private ProvedTail known;

    @BeforeEach
    void open() throws Exception {
        MemoryFileSystem files = new MemoryFileSystem();
        Options options =
                EngineFixture.options(files).withCheckpointIntervalMillis(0).withRootPauseMillis(PAUSE_MILLIS);
        Environment.Clock clock = new Environment.Clock() {
            @Override
            public long micros() {
                return EngineFixture.BEGIN;
            }

            @Override
            public long nanos() {
                return nanos.get();
            }
        };
        db = BlockDb.open(
                EngineFixture.ROOT,
                options.withEnvironment(
                        new Environment(files, clock, options.environment().randomness())));
        db.createTable(TITLES, TablePolicy.VERSIONED, true);
        fill(db, 0, 3);
        db.provedTables().set(TITLES, true, "");
        assertEquals("v", get("k0"));
        assertNull(sent.tail());
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private String get(String key) throws Exception {
        return get(key, ProvedFixture.keys(db));
    }

    /** Asks as a client does, and checks that the answer is about the present. */
    private String get(String key, Keyring keys) throws Exception {
        StateQuestion question = StateQuestion.key(TITLES, bytes(key));
        long blocks = blocks();
        TailedProof.Known named = known == null ? TailedProof.Known.NOTHING : known.blocks();
        sent = db.provedTables().proveWithTail(question, named, () -> {});
        TailVerifier.Result result =
                TailVerifier.verify(TailedProof.parse(bytes(sent.toJson())), question.atLeast(blocks), keys, known);
        known = result.tail() == null ? known : result.tail();
        ProvedRevision newest = result.newest();
        return newest == null
                ? "absent"
                : newest.value() == null ? newest.state().name() : new String(newest.value(), UTF_8);
    }

    private long blocks() {
        return db.snapshot().height() + 1;
    }

    private List<String> receipts() {
        return sent.tail().receipts().stream()
                .map(receipt -> new String(receipt.key(), UTF_8)
                        + (receipt.value() == null ? "" : "=" + new String(receipt.value(), UTF_8)))
                .toList();
    }

    @Test
    void theNewestEntryWinsAndOnlyItHasItsValue() throws Exception {
        db.put(TITLES, bytes("k0"), bytes("first"));
        db.put(bytes("of another table"), bytes("secret"));
        db.put(TITLES, bytes("new"), bytes("other"));
        db.put(TITLES, bytes("k0"), bytes("second"));
        db.delete(TITLES, bytes("k1"));
        long blocks = blocks();
        assertEquals("second", get("k0"));
        assertEquals(List.of("k0", "new", "k0=second", "k1"), receipts());
        assertEquals("DELETED", get("k1"));
        assertEquals("v", get("k2"));
        assertEquals("other", get("new"));
        assertEquals("absent", get("never"));
        assertEquals(blocks, blocks(), "no root was written");
    }

    @Test
    void readersShareTheSignatureAndGetOnlyWhatTheyLack() throws Exception {
        fill(db, 10, 12);
        assertEquals("v", get("k0"));
        String count = sent.tail().count();
        assertEquals("v", get("k1"));
        assertSame(count, sent.tail().count());
        assertEquals(List.of(), receipts());
        fill(db, 12, 13);
        assertEquals("v", get("k10"));
        assertEquals(List.of("k10=v", "k12"), receipts());
    }

    @Test
    void theTailIsReplacedByANewStateRootOnceOneIsDue() throws Exception {
        fill(db, 10, 12);
        assertEquals("v", get("k10"));
        assertNotNull(sent.tail());
        nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
        assertEquals("v", get("k10"));
        assertNull(sent.tail());
        fill(db, 12, 13);
        assertEquals("v", get("k10"));
        assertEquals(List.of("k12"), receipts());
    }

    @Test
    void aTailWithTooManyEntriesOrBytesWaitsForTheRoot() throws Exception {
        fill(db, 10, 10 + TailedProof.ENTRIES_MAX);
        assertEquals("v", get("k0"));
        assertEquals(TailedProof.ENTRIES_MAX, receipts().size());
        db.put(TITLES, bytes("k0"), bytes("new"));
        assertEquals("new", get("k0"));
        assertNull(sent.tail());

        db.put(TITLES, bytes("a".repeat(40_000)), bytes("v"));
        assertEquals("new", get("k0"));
        assertNotNull(sent.tail());
        db.put(TITLES, bytes("b".repeat(40_000)), bytes("v"));
        assertEquals("new", get("k0"));
        assertNull(sent.tail());
    }

    @Test
    void anErasedValueLeavesTheTail() throws Exception {
        long sequence = db.put(TITLES, bytes("k0"), bytes("personal")).sequence();
        assertEquals("personal", get("k0"));
        db.erase(TITLES, bytes("k0"), sequence, "asked", "");
        assertEquals("WITHHELD", get("k0"));
        assertEquals(List.of("k0"), receipts());
    }

    @Test
    void aRetiredKeySignsNoPartOfTheAnswer() throws Exception {
        fill(db, 10, 11);
        assertEquals("v", get("k10"));
        Keyring current = new Keyring(List.of(Signer.of(db.rotateKey("").key())), 1);
        assertEquals("v", get("k10", current));
        assertNotNull(sent.tail());
    }

    @Test
    void aTableThatWasSwitchedOffHasNoTail() throws Exception {
        fill(db, 10, 11);
        assertEquals("v", get("k10"));
        db.provedTables().set(TITLES, false, "");
        assertTrue(assertThrows(RefusedException.class, () -> get("k10"))
                .getMessage()
                .contains("is not proved"));
    }
}
