package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LedgerFeed;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Proposal;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WithheldException;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.Cut;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules of two-phase commit, one after the other. */
final class ProtocolTest extends WithThreeShards {
    private static final TableName PEOPLE = TableName.of("people");

    @Test
    void preparesEveryPartAlsoOneThatOnlyReads() throws IOException {
        PartitionedBatch partitioned = shards.puts("new", "0a", "1a", "1b");
        partitioned.expect(new Condition.Absent(TABLE, shards.key("2a")));
        shards.prepare("t", 1, partitioned);
        assertEquals(
                List.of(2, 0),
                shards.openParts().stream().map(OpenPart::entries).toList());
        assertEquals("- - -", shards.stored("0a", "1a", "1b"));
    }

    @Test
    void anOpenPartLocksWhatItReadsAndWrites() throws IOException {
        PartitionedBatch partitioned = shards.puts("new", "0a", "1written");
        partitioned.expect(new Condition.Absent(TABLE, shards.key("1read")));
        partitioned.expect(1, new Condition.RangeUnchanged(TABLE, KeyRange.prefix(bytes("1range")), 0, 0));
        shards.prepare("t", 1, partitioned);
        BlockDb ledger = shards.ledger(1);
        long entries = shards.entries();
        for (String name : List.of("1written", "1read", "1range-x")) {
            refused(Reason.LOCKED, () -> ledger.write(shards.batch(TABLE, "other", name)));
        }
        refused(
                Reason.LOCKED,
                () -> ledger.write(shards.batch(TABLE, "other", "1free").expectAbsent(TABLE, shards.key("1written"))));
        refused(
                Reason.LOCKED,
                () -> ledger.write(shards.batch(TABLE, "other", "1free")
                        .expectUnchanged(TABLE, KeyRange.prefix(bytes("1w")), ledger.snapshot())));
        refused(Reason.LOCKED, () -> ledger.alterTable(TABLE, true));
        refused(Reason.LOCKED, () -> ledger.transactions().abort("t", "only its home may"));
        refused(
                Reason.LOCKED,
                () -> shards.shard(1)
                        .propose(ShardReadWriteSet.of(
                                new Operation.Erase(shards.openParts().get(0).sequence() - 1, ""))));
        assertEquals(entries, shards.entries());
        ledger.write(shards.batch(TABLE, "other", "1free").expectAbsent(TABLE, shards.key("1read")));
    }

    @Test
    void theDecisionNamesEveryPart() throws IOException {
        shards.decide("t", shards.puts("new", "2a", "0a", "1a"));
        OutcomeEntry outcomeEntry = shards.coordinator.decision("t");
        assertEquals(2, outcomeEntry.shard());
        assertEquals("- - new", shards.stored("0a", "1a", "2a"));
        for (int shard = 0; shard < 2; shard++) {
            OpenPart part = shards.openParts().get(shard);
            assertEquals(
                    new CommitRecord.Part(shards.layout.ledger(shard), part.sequence(), 1, part.digest()),
                    outcomeEntry.decision().parts().get(shard));
        }
    }

    @Test
    void aConflictAtTheHomeShardRecordsAnAbortThere() throws IOException {
        PartitionedBatch partitioned = shards.puts("new", "0a", "1a");
        partitioned.expect(new Condition.Unchanged(TABLE, shards.key("0a"), 1));
        assertThrows(ConflictException.class, () -> shards.coordinator.commit("t", 1, partitioned));
        assertFalse(shards.shard(0).outcome("t").orElseThrow().outcome().committed());
        assertEquals(List.of(), shards.openParts());
    }

    @Test
    void repeatingAStoredWriteOncePutPreparesAReadOnlyPart() throws IOException {
        shards.write(shards.batch(PEOPLE, "same", "1a"));
        ShardTransaction transaction = shards.begin("t");
        transaction.put(PEOPLE, shards.key(PEOPLE, "1a"), bytes("same"), 0);
        transaction.put(PEOPLE, shards.key(PEOPLE, "2a"), bytes("new"), 0);
        assertEquals(2, transaction.commit().home());
        assertEquals(
                0, shards.coordinator.decision("t").decision().parts().get(0).entries());
    }

    @Test
    void finishingWritesWhatWasPreparedWithoutDecidingAgain() throws Exception {
        BlockDb ledger = shards.ledger(1);
        long expiry = ledger.expiryAfter(Duration.ofHours(1));
        shards.decide(
                "t",
                PartitionedBatch.of(
                        shards.layout,
                        shards.batch(TABLE, "new", "0a")
                                .put(TABLE, shards.key("1a"), bytes("brief"), expiry)
                                .author("ann")));
        Hash digest = shards.openParts().get(0).digest();
        Batch end = new Batch(
                "",
                List.of(new Operation.EndPart(
                        "t", shards.coordinator.decision("t").forParts())),
                List.of(Batch.NO_SALT),
                null);
        ledger.engine().apply(new Proposal(Position.NONE, expiry + 1, null, List.of(end)));
        ledger.engine().publish(Position.NONE);
        byte[] leaf = ledger.receipt(TABLE, shards.key("1a")).entry();
        assertEquals(digest, MerkleTree.leafHash(leaf));
        assertEquals("ann", EntryLeaf.parse(leaf, 0, leaf.length).author());
    }

    @Test
    void aFailedPrepareAbortsWithoutContactingTheHomeShard() throws IOException {
        List<String> calls = new ArrayList<>();
        TwoPhaseCoordinator coordinator = shards.over((call, delivery) -> {
            calls.add(call);
            return delivery.call();
        });
        PartitionedBatch partitioned = PartitionedBatch.of(
                shards.layout, shards.batch(TABLE, "new", "0a", "1a", "2a").delete(TABLE, shards.key("2absent")));
        assertEquals(
                List.of(3),
                refused(Reason.KEY_ABSENT, () -> coordinator.commit("t", 1, partitioned))
                        .operations());
        assertEquals(List.of("prepare 1", "prepare 2", "end 1"), calls);
    }

    @Test
    void recoveryWaitsASecondAndThenHasTheHomeDecide() throws IOException {
        shards.prepare("t", 1, shards.puts("new", "0a", "1a"));
        InDoubtResolver resolver = new InDoubtResolver(() -> 1);
        resolver.check(List.of(shards.shard(1)), 0);
        resolver.check(List.of(shards.shard(1)), 999_999_999);
        assertEquals(1, shards.openParts().size());
        resolver.check(List.of(shards.shard(1)), 1_000_000_000);
        assertEquals(List.of(), shards.openParts());
        refused(Reason.TRANSACTION_ENDED, () -> shards.coordinator.commit("t", 1, shards.puts("new", "0a")));
    }

    @Test
    void aPartThatCannotBeEndedIsReportedUntilItEnds() throws IOException {
        shards.prepare("t", 1, shards.puts("new", "0a", "1a"));
        ShardRouter cut = shards.router((call, delivery) -> {
            throw new IOException("no leader");
        });
        List<LocalParticipant> alone =
                List.of(new LocalParticipant(1, shards.ledger(1), () -> CompletableFuture.completedFuture(null), cut));
        InDoubtResolver resolver = new InDoubtResolver(() -> 1);
        resolver.check(alone, 0);
        resolver.check(alone, TimeUnit.SECONDS.toNanos(30));
        assertNull(resolver.problem());
        resolver.check(alone, TimeUnit.SECONDS.toNanos(32));
        assertTrue(resolver.problem().startsWith("transaction t still locks keys in shard 1"), resolver.problem());

        resolver.check(List.of(shards.shard(1)), TimeUnit.SECONDS.toNanos(33));
        resolver.check(List.of(shards.shard(1)), TimeUnit.SECONDS.toNanos(34));
        assertNull(resolver.problem());
    }

    @Test
    void aRepeatedRequestGetsItsFirstAnswer() throws IOException {
        ShardCommit first = shards.decide(
                "t",
                PartitionedBatch.of(
                        shards.layout, shards.batch(TABLE, "one", "0a", "1a").requestId("r")));
        ShardCommit again = shards.write(shards.batch(TABLE, "one", "0a", "1a").requestId("r"));
        assertEquals("t", again.transaction());
        assertEquals(first.commit().sequence(), again.commit().sequence());
        assertTrue(again.commit().existing());
        refused(
                Reason.REQUEST_CONFLICT,
                () -> shards.write(shards.batch(TABLE, "one", "0a")
                        .put(TABLE, shards.key("1a"), bytes("two"))
                        .requestId("r")));
        refused(
                Reason.REQUEST_CONFLICT,
                () -> shards.write(shards.batch(TABLE, "one", "0a", "1a", "2a").requestId("r")));
        refused(
                Reason.REQUEST_CONFLICT,
                () -> shards.write(shards.batch(TABLE, "one", "0a").requestId("r")));
        assertEquals(1, shards.ledger(1).history(TABLE, shards.key("1a")).size());
    }

    @Test
    void aWriteOnceBatchCanBeRepeatedOnlyAsAWhole() throws IOException {
        ShardCommit first = shards.write(shards.batch(PEOPLE, "one", "1a", "2a", "1b"));
        assertEquals(
                first.transaction(),
                shards.write(shards.batch(PEOPLE, "one", "1a", "2a", "1b")).transaction());
        refused(Reason.PARTLY_STORED, () -> shards.write(shards.batch(PEOPLE, "one", "1a", "2a")));
        assertEquals(
                List.of(1, 3),
                refused(Reason.DUPLICATE_KEY, () -> shards.write(shards.batch(PEOPLE, "two", "0x", "2a", "1x", "1b")))
                        .operations());
    }

    @Test
    void onALockConflictTheYoungerTransactionAbortsAndTheOlderWaits() throws Exception {
        shards.prepare("holder", 5, shards.puts("held", "0a", "1a", "1b"));
        refused(Reason.LOCKED, () -> shards.coordinator.commit("younger", 6, shards.puts("younger", "2a", "1a")));
        refused(Reason.LOCKED, () -> shards.coordinator.commit("at-home", 6, shards.puts("younger", "1a", "2a")));
        Future<ShardCommit> older =
                waiting(() -> shards.coordinator.commit("older", 4, shards.puts("older", "2a", "1a")));
        Future<ShardCommit> plain = waiting(() -> shards.coordinator.write(shards.puts("plain", "1b")));
        shards.shard(1).recover(shards.openParts().get(0));
        older.get();
        plain.get();
        assertEquals("- older plain older", shards.stored("0a", "1a", "1b", "2a"));
    }

    /** Returns once a write waits for a lock. Nothing else that it does has a time limit. */
    private static Future<ShardCommit> waiting(Callable<ShardCommit> write) {
        FutureTask<ShardCommit> task = new FutureTask<>(write);
        Thread thread = new Thread(task);
        thread.start();
        while (thread.getState() != Thread.State.TIMED_WAITING) {
            assertFalse(task.isDone());
            LockSupport.parkNanos(100_000);
        }
        return task;
    }

    @Test
    void aReadResolvesAPreparedWriteByAskingItsHomeShard() throws IOException {
        shards.prepare("undecided", 1, shards.puts("maybe", "0a", "1a"));
        shards.decide("committed", shards.puts("sure", "0b", "1b"));
        assertEquals("- sure", shards.read(null, "1a", "1b"));
        assertEquals(
                List.of("undecided"),
                shards.openParts().stream().map(OpenPart::transaction).toList());
    }

    @Test
    void aReadOfSeveralKeysLocksThemIfTheyKeepChanging() throws IOException {
        AtomicInteger number = new AtomicInteger();
        ShardRouter busy = shards.router((call, delivery) -> {
            if (call.equals("stamp 1") && shards.openParts().isEmpty()) {
                shards.coordinator.write(shards.puts("" + number.incrementAndGet(), "0a", "1a"));
            } else if (call.equals("stamp 1")) {
                refused(Reason.LOCKED, () -> shards.ledger(0).write(shards.batch(TABLE, "x", "0a")));
            }
            return delivery.call();
        });
        Cut cut =
                new CrossShardReads(busy, shards.coordinator).cutOf(TABLE, List.of(shards.key("0a"), shards.key("1a")));
        assertEquals("4 4", shards.read(cut, "0a", "1a"));
        assertEquals(List.of(), shards.openParts());
    }

    @Test
    void aCrossShardSnapshotShowsPreparedWritesOnlyIfDecidedAndNeverChanges() throws IOException {
        List<Cut> cuts = new ArrayList<>();
        shards.over((call, delivery) -> {
                    cuts.add(shards.reads.cut());
                    return delivery.call();
                })
                .write(shards.puts("new", "0a", "1a", "2a"));
        shards.coordinator.write(shards.puts("later", "1a", "2a"));
        shards.restart();
        List<String> seen = new ArrayList<>();
        for (Cut cut : cuts) {
            seen.add(shards.read(cut, "0a", "1a", "2a"));
        }
        assertEquals(List.of("- - -", "- - -", "- - -", "new new new", "new new new"), seen);
    }

    @Test
    void tablesChangeInAllShardsOrInNone() throws IOException {
        shards.write(shards.batch(PEOPLE, "used", "2a"));
        refused(
                Reason.TABLE_CONFLICT,
                () -> shards.define(new Operation.CreateTable(PEOPLE, TablePolicy.VERSIONED, false)));
        assertFalse(shards.ledger(1).shard().table(PEOPLE).declared());
        Commit altered = shards.define(new Operation.AlterTable(PEOPLE, true));
        assertEquals(
                altered.sequence(),
                shards.define(new Operation.AlterTable(PEOPLE, true)).sequence());
        for (int shard = 0; shard < ThreeShards.COUNT; shard++) {
            assertEquals(
                    new TableInfo(PEOPLE, TablePolicy.WRITE_ONCE, true, true),
                    shards.ledger(shard).shard().table(PEOPLE));
        }
        refused(Reason.INVALID, () -> shards.define(new Operation.CreateIndex(TABLE, "once", "n", true)));
    }

    @Test
    void preparedValuesAreShownToNobody() throws IOException {
        shards.prepare("t", 1, shards.puts("secret", "0a", "1a"));
        WithheldException withheld = assertThrows(
                WithheldException.class, () -> shards.ledger(1).cursor(TableName.of("_parts"), KeyRange.all()));
        assertTrue(withheld.getMessage().contains("prepared writes"), withheld.getMessage());
        assertNull(shards.ledger(1)
                .receipt(shards.openParts().get(0).sequence() - 1)
                .value());
    }

    @Test
    void anErasedOrAbortedValueLeavesNoPreparedCopyOnDisk() throws IOException {
        shards.define(new Operation.CreateTable(PEOPLE, TablePolicy.VERSIONED, true));
        shards.prepare(
                "t",
                1,
                PartitionedBatch.of(
                        shards.layout,
                        shards.batch(PEOPLE, "home", "0a").put(PEOPLE, shards.key(PEOPLE, "1c"), bytes("QwErTy-1"))));
        shards.write(shards.batch(PEOPLE, "kept", "0b", "1b").put(PEOPLE, shards.key(PEOPLE, "1a"), bytes("QwErTy-2")));
        assertEquals(3, copiesOnDisk("QwErTy-"));
        shards.recover();
        BlockDb ledger = shards.ledger(1);
        byte[] key = shards.key(PEOPLE, "1a");
        long sequence = ledger.find(PEOPLE, key).sequence();
        ledger.awaitErased(ledger.erase(PEOPLE, key, sequence, "asked", ""));
        assertEquals(0, copiesOnDisk("QwErTy-"));
        assertTrue(ledger.erase(PEOPLE, key, sequence, "again", "").existing());
        shards.move(1);
    }

    @Test
    void aBackupWithOnlyThePreparedWriteIsListedAsACopyOfTheValue() throws IOException {
        shards.decide("t", shards.puts("value", "0a", "1a"));
        BlockDb ledger = shards.ledger(1);
        ledger.shardBackups()
                .announce(temp.resolve("backup").toString(), ledger.snapshot().height() + 1);
        shards.recover();
        assertEquals(
                List.of(temp.resolve("backup")),
                ledger.copiesOf(ledger.find(TABLE, shards.key("1a")).sequence()).backups());
    }

    private long copiesOnDisk(String text) throws IOException {
        long copies = 0;
        try (Stream<Path> files = Files.list(temp.resolve("shard1/ledger"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".seg")).toList()) {
                copies += Pattern.compile(text)
                        .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                        .results()
                        .count();
            }
        }
        return copies;
    }

    @Test
    @Tag("gate")
    void theLimitsOfABatchHoldForAllShardsTogether() throws IOException {
        long entries = shards.entries();
        assertThrows(
                IllegalArgumentException.class,
                () -> shards.write(shards.batch(TABLE, "x".repeat(3 << 20), "0a", "1a", "2a")));
        assertEquals(entries, shards.entries());
        byte[] largest = new byte[Batch.BYTES_MAX - 1024];
        shards.write(shards.batch(TABLE, "", "0a").put(TABLE, shards.key("1a"), largest));
        assertArrayEquals(
                largest,
                shards.reads
                        .revision(
                                TABLE,
                                shards.reads.find(TABLE, shards.key("1a"), null).row())
                        .value());
    }

    /** The bytes of LEDGER.md. They are in ledgers for good. */
    @Test
    void keepsItsFormats() throws IOException {
        assertEquals(
                List.of(4, 10, 31),
                Stream.of("a", "b", "c")
                        .map(key -> ShardLayout.shardOf(TableName.DEFAULT, bytes(key), 61))
                        .toList());
        byte[] key = shards.key("1a");
        PartitionedBatch partitioned = shards.puts("v", "0a", "1a");
        partitioned.expect(new Condition.Absent(TABLE, key));
        shards.decide("t", partitioned);
        HexFormat hex = HexFormat.of();
        String fullKey = "0d" + hex.formatHex(bytes("accounts")) + "00" + hex.formatHex(key);
        String digest = shards.openParts().get(0).digest().toString();
        LedgerBlock block = new LedgerFeed(shards.ledger(1).engine()).block(9);
        assertEquals(
                "0108" + hex.formatHex(bytes("accounts")) + "04" + hex.formatHex(key) + "0176" + "00",
                hex.formatHex(block.value(0).value()));
        assertEquals(
                "000174" + shards.layout.ledger(0) + "0000000000000001" + "00" + "09" + digest + "01" + fullKey + "01"
                        + fullKey + "00",
                hex.formatHex(block.value(1).value()));
        shards.recover();
        assertEquals(
                "{\"outcome\":\"done\",\"home\":\"" + shards.layout.ledger(0)
                        + "\",\"decision\":7,\"prepared\":9,\"entries\":1}",
                new String(shards.ledger(1).shard().outcome("t").value(), UTF_8));
    }

    @Test
    @Tag("gate")
    void largePartsEndInDifferentBlocks() throws IOException {
        List<Batch> ends = new ArrayList<>();
        for (String id : List.of("a", "b")) {
            shards.decide(id, shards.puts("x".repeat(1 << 20), "0" + id, "1" + id));
            ends.add(new Batch(
                    "",
                    List.of(new Operation.EndPart(
                            id, shards.coordinator.decision(id).forParts())),
                    List.of(Batch.NO_SALT),
                    null));
        }
        shards.ledger(1).engine().apply(new Proposal(Position.NONE, 0, null, ends));
        shards.ledger(1).engine().publish(Position.NONE);
        assertEquals(
                List.of("b"),
                shards.openParts().stream().map(OpenPart::transaction).toList());
    }
}
