package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.placement.Holder;
import io.blockdb.service.NotServedException;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The text of {@code LOST_TRANSACTIONS}, for three ledgers of which some have not seen a step. */
@Tag("gate")
class LostTransactionsTest {
    /** A sequence that no ledger has. */
    private static final long LOST = 1_000_000;

    @TempDir
    private Path temp;

    private final List<BlockDb> shards = new ArrayList<>();
    private ShardLayout layout;
    private int keys;

    @BeforeEach
    void declare() throws IOException {
        List<VerifierKey> first = new ArrayList<>();
        for (int shard = 0; shard < 3; shard++) {
            shards.add(BlockDb.open(temp.resolve("shard" + shard), Options.defaults()));
            first.add(shards.get(shard).keys().get(0).key());
        }
        layout = new ShardLayout(3, first);
        for (BlockDb db : shards) {
            db.shard().declare(layout);
        }
    }

    @AfterEach
    void close() throws IOException {
        Together.close(shards);
    }

    /** Writes some puts and a step. Returns the sequence of the step. */
    private long write(int shard, int puts, Operation step) throws IOException {
        List<Operation> batch = new ArrayList<>();
        while (batch.size() < puts) {
            byte[] key = ("key" + keys++).getBytes(UTF_8);
            if (layout.shardOf(TableName.DEFAULT, key) == shard) {
                batch.add(new Operation.Put(TableName.DEFAULT, key, "secret".getBytes(UTF_8), 0));
            }
        }
        batch.add(step);
        Commit commit = shards.get(shard).shard().write("", batch, List.of(), null);
        return commit.sequence() + commit.entries() - 1;
    }

    private CommitRecord.Part prepare(int shard, String id) throws IOException {
        OpenPart part =
                shards.get(shard).shard().prepared(write(shard, 1, new Operation.Prepare(id, layout.ledger(0), 1)));
        return new CommitRecord.Part(layout.ledger(shard), part.sequence(), 1, part.digest());
    }

    /** @param old the shard whose server has only the calls of 0.3.0, or -1 */
    @SuppressWarnings("unchecked") // The arguments are those of Holder.
    private String report(int old) throws IOException {
        List<Long> entries = shards.stream().map(db -> db.snapshot().sequence()).toList();
        List<Holder> holders = IntStream.range(0, 3)
                .mapToObj(shard -> Calls.proxy(Holder.class, (proxy, method, arguments) -> {
                    if (method.getName().equals("brokenTransactions")) {
                        return shards.get(shard).shard().brokenTransactions(entries);
                    }
                    if (shard == old) {
                        throw new NotServedException("the member does not serve this call");
                    }
                    return LostTransactions.remainsIn(shards.get(shard), (List<String>) arguments[1], entries);
                }))
                .toList();
        Path file = temp.resolve("LOST_TRANSACTIONS");
        new LostTransactions(holders, entries).report(file);
        return Files.readString(file).replaceAll("'key[0-9]+'", "K").replaceAll("sequence [0-9]+", "sequence N");
    }

    @Test
    void aPreparedPartIsReportedAsSurvivingOnlyIfItsCommitRecordSurvived() throws IOException {
        CommitRecord.Part open = prepare(1, "part-lost");
        CommitRecord.Part lost = new CommitRecord.Part(layout.ledger(2), LOST, 3, open.digest());
        write(0, 1, new Operation.Decide("part-lost", List.of(open, lost)));
        prepare(1, "home-lost");
        prepare(2, "home-lost");
        write(1, 0, new Operation.EndPart("home-lost", LOST));
        write(0, 1, new Operation.Decide("whole", List.of(prepare(1, "whole"))));

        assertEquals("""
                home-lost
                  survived in shard 1: put K in table default, sequence N
                  missing in shard 2: write K in table default
                  missing in shard 0: the commit, with all writes to this shard
                part-lost
                  survived in shard 0: put K in table default, sequence N
                  survived in shard 1: write K in table default
                  missing in shard 2: 3 writes
                """, report(-1));

        String mixed = report(0);
        assertTrue(
                mixed.contains("part-lost\n  unknown in shard 0") && mixed.contains("unknown in shard 1: write"),
                mixed);
        assertFalse(mixed.contains("missing in shard 2"), mixed);
    }

    @Test
    void manyLargeTransactionsComeInSeveralAnswers() throws IOException {
        CommitRecord.Part lost = new CommitRecord.Part(
                layout.ledger(2), LOST, 1, prepare(1, "other").digest());
        List<String> ids = IntStream.range(100, 220).mapToObj(Integer::toString).toList();
        for (String id : ids) {
            write(0, 80, new Operation.Decide(id, List.of(lost)));
        }
        assertTrue(LostTransactions.remainsIn(shards.get(0), ids, List.of(0L, 0L, 0L))
                        .size()
                < 100);
        List<String> lines = report(-1).lines().toList();
        assertEquals(ids, lines.stream().filter(line -> !line.startsWith(" ")).toList());
        assertEquals(ids.size() * 82, lines.size());
    }
}
