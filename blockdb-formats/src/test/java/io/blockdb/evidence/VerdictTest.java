package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Honest and forged files, the reasons of their claims, and their dates. */
@Tag("gate")
class VerdictTest extends VerdictFixture {
    @Test
    void ordinaryEvidenceGetsAProvedVerdict() throws Exception {
        expect("no-change", changes(ReadPoint.NOW), TICK);
        put("a", "1200");
        ReadPoint end = later();
        put("b", "750");
        assertEquals(
                "✓ pay, from 2026-03-31 13:00 until 2026-03-31 15:00 UTC: 1 changed",
                expect("past-period", changes(end), TICK).headline());
        assertEquals(
                "✓ pay, until 2026-03-31 16:00 UTC: 2 entries of 1 record (filtered by key 'a')",
                expect("history", history(), TICK).headline());
    }

    @Test
    void aWriteCannotHideBehindOtherTotals() throws Exception {
        String idle = changes(ReadPoint.NOW);
        put("a", "1200");
        String honest = changes(ReadPoint.NOW);
        String empty = without(honest, "record|count|state|old_size");
        refused("write-dropped", empty, "a write is missing");
        expect("totals-dropped", without(empty, "totals"), COUNTED.replace("counted", "sealed"));
        String first = line(honest, "totals").replaceFirst(".*?\\[(\\{.*?\\}),\\{.*", "$1");
        refused(
                "totals-swapped",
                forged(empty, "\\{\"totals.*", "{\"totals\":[" + first + "," + first + "]}"),
                "does not show the expected value");
        refused("states-dropped", without(honest, "state|old_size"), "proof of state are missing");
        refused("breaks-dropped", without(idle, "source"), "the data was changed");
    }

    @Test
    void oneShardCannotPassForTheWholeDatabase() throws Exception {
        openShards("shard");
        trusted.clear();
        String alone = forged(
                forged(changes(ReadPoint.NOW), "\"shards\":2", "\"shards\":1"), "\"layout\":.*", "\"layout\":null}");
        refused("one-shard", alone, "the totals come from another shard");
        expect("one-shard-signed", without(alone, "totals"), COUNTED);
    }

    @Test
    void aShardOfAnotherDatabaseCannotStandIn() throws Exception {
        records = new EvidenceSelection(PAY, false, new byte[0]);
        openShards("real");
        BlockDb real = db;
        openShards("trial");
        shards = List.of(real, shards.get(1));
        refused("mixed-shards", ofAllShards(this::history), "do not belong together");
    }

    @Test
    void aFalseConfirmationDoesNotProveAnOlderValueBefore() throws Exception {
        StateProof old = db.provedTables().prove(StateQuestion.key(PAY, "a".getBytes(UTF_8)), 1);
        long replaced = db.snapshot().newestSequence(PAY, "a".getBytes(UTF_8));
        put("a", "130");
        closing = later();
        put("a", "1200");
        String honest = changes(ReadPoint.NOW);
        Checkpoint head = db.checkpoint();
        String older = forged(
                honest,
                ".*\"text\":\"130\".*",
                "{\"record\":null,\"text\":null,\"salt\":null,\"receipt\":"
                        + db.receipt(replaced, head).toJson() + ",\"erasure\":null}");
        expect("stale-root", forged(older, "\\{\"state\".*\n.*", falselyConfirmed(old)), COUNTED);
    }

    /** The two lines of an old proof of state, with the signed lie that the table has not changed since. */
    private String falselyConfirmed(StateProof old) throws Exception {
        Checkpoint head = db.checkpoint();
        VerifierKey key = db.keys().get(0).key();
        KeyFiles files = KeyFiles.in(temp.resolve("db"), Options.defaults());
        long root = old.receipt().sequence();
        Checkpoint lie = Checkpoint.sign(
                key,
                head.treeSize(),
                head.root(),
                new StateConfirmation(root, head.treeSize()),
                files.readIfKey(files.path(key.keyId())));
        return new StateProof(db.receipt(root, lie), null, old.runs(), old.entries())
                        .withheld()
                        .toJson() + "\n"
                + new GrowthProof(db.consistency(head.treeSize(), head.treeSize()), null).toJson();
    }

    /** Writes to another table, and returns the last time before that block. */
    private long writeElsewhere() throws IOException {
        db.put(TableName.DEFAULT, ("after " + db.snapshot().height()).getBytes(UTF_8), new byte[1]);
        return db.block(db.snapshot().height()).timestamp() - 1;
    }

    /** Returns the end of a history that must add no block to the ledger. */
    private long endWithoutNewTotals(String name) throws Exception {
        long height = db.snapshot().height();
        long until = expect(name, history(), TICK).until();
        assertEquals(height, db.snapshot().height(), name);
        return until;
    }

    @Test
    void theVerdictOfAnIdleTableEndsAtTheNewestBlockAndNotAtTheCurrentTime() throws Exception {
        assertTrue(endWithoutNewTotals("idle-ledger") < closing.micros());
        writeElsewhere();
        later();
        long newest = writeElsewhere();
        later();
        assertEquals(newest, expect("one-record", history(), TICK).until());
        later();
        records = new EvidenceSelection(PAY, false, new byte[0]);
        assertEquals(newest, endWithoutNewTotals("whole-table"));

        assertTrue(db.provedTables().recordTotals(PAY));
        long closed = db.block(db.snapshot().height()).timestamp() - 1;
        later();
        assertEquals(closed, endWithoutNewTotals("after-a-closing"));
    }

    @Test
    void aReaderRaisesNoLevelForAQuietTableAndSharesRecentTotals() throws Exception {
        long first = writeElsewhere();
        admin = false;
        assertTrue(endWithoutNewTotals("level-too-low") < closing.micros());
        admin = true;
        assertEquals(first, expect("admin", history(), TICK).until());
        admin = false;
        now = now.plusSeconds(30);
        writeElsewhere();
        assertEquals(first, endWithoutNewTotals("recent-totals"));
        later();
        assertEquals(writeElsewhere(), expect("reader", history(), TICK).until());
    }

    @Test
    void theVerdictSaysHowFarACheckpointLiesBeyondTheFile() throws Exception {
        long last = db.snapshot().height();
        String old = changes(ReadPoint.NOW);
        long size = db.checkpoint().treeSize();
        while (db.snapshot().height() < last + 20) {
            writeElsewhere();
        }
        kept = db.checkpoint();
        link(size, kept.treeSize());
        assertEquals(
                "  Not rewritten  proved  your checkpoint or witness covers block " + (size - 1)
                        + ", and lies 20 blocks beyond the file, which says nothing about writes after block " + last,
                expect("old-file", old, TICK.replace("no-checkpoint", "checkpoint"))
                        .lines()
                        .get(3));
        String fresh = answer(Kind.DIFF, Map.of("prefix", "YQ=="));
        assertTrue(expect("fresh-file", fresh, FILTERED.replace("no-checkpoint", "checkpoint"))
                .lines()
                .get(3)
                .endsWith("covers block " + (last + 20)));
    }

    @Test
    void aPeriodBeyondTheLastProvedBlockGetsNoProvedVerdict() throws Exception {
        admin = false;
        put("a", "1200");
        db.provedTables().build(PAY, (done, total) -> {});
        ReadPoint end = later();
        expect("old-copy", changes(end), "OPEN [receipts] [no-totals, early] [unbroken] [no-checkpoint]");
        db.put(TableName.DEFAULT, new byte[1], new byte[1]);
        expect("root-before-the-end", changes(end), COUNTED);
        assertTrue(expect("root-dates-the-file", changes(ReadPoint.NOW), TICK)
                .headline()
                .contains("until 2026-03-31 14:00"));
    }

    @Test
    void aFollowedTableEndsAtItsSourceTimeAndShowsItsBreaks() throws Exception {
        long time = closing.micros();
        put("a", "1200");
        recording = new Recording(Recording.Source.POSTGRESQL, time, time + 60_000_000, List.of());
        assertTrue(expect("followed", history(), TICK)
                .headline()
                .contains("from its initial load at 2026-03-31 13:00 until 2026-03-31 13:01"));
        refused("followed-without-time", forged(history(), "\"reached\":\\d+", "\"reached\":0"), "a followed table");
        recording = new Recording(
                Recording.Source.OUTBOX,
                0,
                0,
                List.of(
                        new Recording.Span(Recording.Kind.GAP, 0, time, 0),
                        new Recording.Span(Recording.Kind.LAG, time, 0, 0)));
        assertEquals(
                List.of("complete"),
                expect("breaks", history(), "OPEN [receipts] [writes, erasures] [break] [no-checkpoint]")
                        .unproved());
    }

    @Test
    void anOutboxHasOnlyWhatTheApplicationReported() throws Exception {
        long time = closing.micros();
        put("a", "1200");
        String limit = "only the changes that the application reported";
        recording = new Recording(Recording.Source.OUTBOX, time, time + 60_000_000, List.of());
        assertTrue(expect("reported", history(), TICK).lines().get(2).contains(limit));
        recording = new Recording(
                Recording.Source.OUTBOX, 0, time, List.of(new Recording.Span(Recording.Kind.GAP, 0, time, 0)));
        String withGap = expect(
                        "reported-with-gap", history(), "OPEN [receipts] [writes, erasures] [break] [no-checkpoint]")
                .lines()
                .get(2);
        assertTrue(withGap.contains(limit) && withGap.contains("edits were withheld after an erasure"), withGap);
    }

    @Test
    void evidenceThatEndsBeforeItsPeriodStartsGetsNoProvedVerdict() throws Exception {
        long start = closing.micros();
        String early = "OPEN [receipts] [early] [unbroken] [no-checkpoint]";
        expect("no-date", forged(history(), "\"made\":\\d+", "\"made\":0"), early);
        expect("made-before", forged(changes(ReadPoint.NOW), "\"made\":\\d+", "\"made\":" + (start - 1)), early);
        recording = new Recording(Recording.Source.POSTGRESQL, 1, start - 60_000_000, List.of());
        assertEquals(
                "Open: pay: no change",
                expect(
                                "source-behind",
                                changes(ReadPoint.NOW),
                                "OPEN [receipts] [writes, erasures] [break] [no-checkpoint]")
                        .headline());
        recording = new Recording(Recording.Source.POSTGRESQL, start, start, List.of());
        String loaded = history();
        expect("root-before-the-load", loaded, TICK);
        expect("root-before-the-load-alone", without(loaded, "totals"), early);
    }

    /** The server looks for breaks only between the times. */
    @Test
    void aMomentWithBlocksAndATimeClaimsNothingBeyondThatTime() throws Exception {
        closing = ReadPoint.NOW.dated(new Cut(List.of(db.snapshot().height())), closing.micros());
        put("a", "1200");
        long time = later().micros();
        put("a", "1300");
        ReadPoint end = ReadPoint.NOW.dated(new Cut(List.of(db.snapshot().height())), time);
        assertEquals(
                "✓ pay, from 2026-03-31 13:00 until 2026-03-31 15:00 UTC: 1 changed",
                expect("dated-blocks", changes(end), TICK).headline());
    }

    @Test
    void anIdleShardDoesNotGiveTheFileAnOldDate() throws Exception {
        records = new EvidenceSelection(PAY, false, new byte[0]);
        openShards("shard");
        admin = false;
        assertTrue(expect("only-roots", ofAllShards(this::history), TICK).until() < closing.micros());
        admin = true;
        isOfThePresent("histories", this::history, TICK);
        admin = false;
        isOfThePresent("changes", () -> changes(ReadPoint.NOW), TICK);
        isOfThePresent("filtered", () -> answer(Kind.DIFF, Map.of("prefix", "YQ==")), FILTERED);
    }

    private void isOfThePresent(String name, Callable<String> part, String expected) throws Exception {
        now = now.plusSeconds(1);
        assertTrue(expect(name, ofAllShards(part), expected).until() >= now.toEpochMilli() * 1000 - 1, name);
    }

    @Test
    void totalsDoNotProveAHistoryFromAnOlderRoot() throws Exception {
        StateProof old = db.provedTables().prove(records.question(db.snapshot().height() + 1), 9);
        put("a", "1200");
        db.provedTables().build(PAY, (done, total) -> {});
        long loaded = later().micros();
        recording = new Recording(Recording.Source.POSTGRESQL, loaded, loaded, List.of());
        String lacking = forged(history(), ".*\"text\":\"1200\".*\n", "");
        expect(
                "stale-history",
                forged(lacking, "\\{\"state\".*\n.*", falselyConfirmed(old)),
                "OPEN [receipts] [early] [unbroken] [no-checkpoint]");
    }

    @Test
    void aKeptCheckpointMustCoverTheTotals() throws Exception {
        Checkpoint ofThePeriod = db.checkpoint();
        String data = changes(ReadPoint.NOW);
        kept = ofThePeriod;
        link(ofThePeriod.treeSize(), db.checkpoint().treeSize());
        expect("older-checkpoint", data, TICK);
        kept = db.checkpoint();
        expect("newest-checkpoint", data, TICK.replace("no-checkpoint", "checkpoint"));
    }

    private void link(long from, long to) throws IOException {
        proofs.add(db.consistency(from, to));
    }

    @Test
    void signaturesOfARetiredKeyStillCountButNotThoseOfACompromisedKey() throws Exception {
        put("a", "1200");
        String proved = changes(ReadPoint.NOW);
        String signed = without(proved, "totals|state|old_size");
        db.rotateKey();
        Checkpoint end = db.checkpoint();
        db.rotateKey();
        keyEnd = new KeyEnd(end.treeSize(), end.root(), false);
        expect("unlinked", proved, "OPEN [unlinked] [unlinked] [unbroken, retired] [no-checkpoint]");
        for (long size = 1; size < end.treeSize(); size++) {
            link(size, end.treeSize());
        }
        assertEquals(
                List.of(),
                expect("retired", proved, TICK.replace("unbroken", "unbroken, retired"))
                        .unproved());
        expect(
                "retired-signed",
                signed,
                "SIGNED [receipts] [counted, no-totals, retired] [unbroken, retired] [no-checkpoint]");
        keyEnd = new KeyEnd(end.treeSize(), end.root(), true);
        expect("stolen", proved, "OPEN [receipts] [writes] [stolen] [no-checkpoint]");
        expect("stolen-signed", signed, "OPEN [receipts] [no-totals, stolen] [stolen] [no-checkpoint]");
        proofs.clear();
        refused("stolen-unlinked", signed, "stolen key");
    }

    @Test
    void olderVersionsKeepTheirProvedLinesWithoutTheTick() throws Exception {
        put("a", "1200");
        Checkpoint beforeTheRoot = db.checkpoint();
        byte[] first = histories()
                .write(
                        beforeTheRoot,
                        List.of(),
                        EvidencePage.current().hash(),
                        db.snapshot().timeMicros(),
                        true);
        byte[] third = writer(Kind.DIFF, ReadPoint.NOW, Map.of()).write(db::checkpoint, List.of());
        expect("version-3", new String(third, UTF_8), "OLD [receipts] [writes, erasures] [old-format] [no-checkpoint]");
        kept = beforeTheRoot;
        expect("version-1", new String(first, UTF_8), "OLD [receipts] [writes, erasures] [old-format] [late-root]");
    }
}
