package io.blockdb.ledger;

import static io.blockdb.ledger.LedgerFixture.LEDGER;
import static io.blockdb.ledger.LedgerFixture.QUARANTINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An open that leaves most blocks to the replay decides like one that checks them itself. */
class ReplayAfterCrashTest {
    private static final LedgerOptions OPTIONS = LedgerFixture.options(64 << 20);
    private static final int BLOCKS = 1200;

    private final Random random = Seed.random();
    private final LedgerFixture fixture = new LedgerFixture(random);

    /** Writes about 3 MB, of which the first blocks are synced, and leaves the ledger as a killed process does. */
    private MemoryFileSystem written(int synced) throws IOException {
        MemoryFileSystem disk = LedgerFixture.newFileSystem();
        Ledger ledger = fixture.open(disk, OPTIONS, null);
        for (int i = 0; i < BLOCKS; i++) {
            if (i % 4 == 0) {
                fixture.append(ledger, List.of(fixture.entry("large", 10_000, false, false)));
            } else {
                fixture.appendFullOrShort(ledger);
            }
            if (i < synced && i % 50 == 0) {
                ledger.sync();
            }
        }
        ledger.abandon();
        return disk;
    }

    private Ledger openForReplay(MemoryFileSystem disk) throws IOException {
        return Ledger.openForReplay(fixture.environment(disk), LEDGER, QUARANTINE, OPTIONS, null, blocks -> 0);
    }

    private static void replay(Ledger ledger) throws IOException {
        try (LedgerCursor cursor = ledger.replayFrom(Ledger.GENESIS)) {
            while (cursor.next() != null) {
                // The cursor checks each block.
            }
        }
    }

    /** The end of the ledger with the root of its tree, or that it is damaged. */
    private String outcome(MemoryFileSystem disk, boolean replayed) throws IOException {
        MemoryFileSystem copy = disk.processCrashClone();
        try (Ledger ledger = replayed ? openForReplay(copy) : fixture.open(copy, OPTIONS, null)) {
            if (replayed) {
                replay(ledger);
            }
            return ledger.head() + " " + ledger.tree().rootAt(ledger.tree().size()) + " " + ledger.recoveryNotes();
        } catch (CorruptionException e) {
            return "damaged";
        }
    }

    @Test
    @Tag("full")
    void crashesAndFlippedBitsEndAlike() throws IOException {
        for (int synced : new int[] {1, BLOCKS / 2, BLOCKS}) {
            fixture.blocks.clear();
            MemoryFileSystem disk = written(synced);
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                MemoryFileSystem crashed = disk.crashClone(policy, random);
                assertEquals(outcome(crashed, false), outcome(crashed, true), policy + ", synced " + synced);
            }
            for (int i = 0; i < 4; i++) {
                MemoryFileSystem flipped = disk.processCrashClone();
                long offset = random.nextLong(flipped.size(LedgerFixture.segment(1)));
                flipped.corrupt(LedgerFixture.segment(1), offset, 1);
                assertEquals(outcome(flipped, false), outcome(flipped, true), offset + ", synced " + synced);
            }
        }
    }

    @Test
    void replayFindsADamagedValueAndNoTreeIsRecorded() throws IOException {
        MemoryFileSystem disk = written(BLOCKS).processCrashClone();
        Ledger whole = openForReplay(disk);
        LedgerPoint end = whole.head();
        ValueLocation place = Objects.requireNonNull(whole.blockAtHeight(8).valuePlace(0));
        fixture.check(whole);
        whole.abandon();
        disk.corrupt(LedgerFixture.segment(1), place.offset() + 100, 1);

        Ledger damaged = openForReplay(disk);
        assertEquals(end, damaged.head());
        CorruptionException e = assertThrows(CorruptionException.class, () -> replay(damaged));
        damaged.abandon();

        assertEquals(place.offset(), e.offset());
        assertNull(TreeFormat.read(disk, LedgerFixture.TREE));
    }
}
