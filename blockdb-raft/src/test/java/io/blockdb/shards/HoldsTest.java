package io.blockdb.shards;

import static io.blockdb.shards.ThreeShards.TABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Retention rules and holds reach all shards or none. */
class HoldsTest extends WithThreeShards {
    private static final Operation HOLD = new Operation.PlaceHold("h", TABLE, new byte[0], "order");

    private Reason erasing(int shard, long sequence) {
        return assertThrows(
                        RefusedException.class,
                        () -> shards.shard(shard).propose(ShardReadWriteSet.of(new Operation.Erase(sequence, ""))))
                .reason();
    }

    private long secret() throws IOException {
        shards.define(new Operation.AlterTable(TABLE, true), new Operation.SetRetention(TABLE, 0, 0));
        return shards.write(shards.batch(TABLE, "Ada", "1p")).commit().sequence();
    }

    private PartitionedBatch inAllShards(Operation operation) {
        PartitionedBatch partitioned = new PartitionedBatch(shards.layout, "", null);
        IntStream.range(0, ThreeShards.COUNT).forEach(shard -> partitioned.write(shard, operation));
        return partitioned;
    }

    @Test
    @Tag("gate")
    void aShardThatHasOnlyPreparedAHoldOrARuleErasesNothing() throws IOException {
        long secret = secret();
        for (Operation protection : List.of(HOLD, new Operation.SetRetention(TABLE, 3600, 0))) {
            shards.decide(protection.getClass().getSimpleName(), inAllShards(protection));
            assertEquals(Reason.LOCKED, erasing(1, secret));
            shards.restart();
            assertEquals(Reason.LOCKED, erasing(1, secret));
            shards.recover();
            assertEquals(Reason.RETAINED, erasing(1, secret));
            if (protection instanceof Operation.PlaceHold) {
                shards.define(new Operation.ReleaseHold("h", ""));
            }
        }
    }

    @Test
    void anAbortedLegalHoldDoesNotBlockErasure() throws IOException {
        long secret = secret();
        shards.prepare("t", 1, inAllShards(HOLD));
        shards.recover();
        shards.ledger(1).erase(TABLE, shards.key("1p"), secret, "asked", "");
    }

    @Test
    void aTableThatWasOnlyWrittenToGetsItsHoldInEveryShard() throws IOException {
        TableName used = TableName.of("used");
        shards.write(shards.batch(used, "v", "1a"));
        Operation hold = new Operation.PlaceHold("h", used, new byte[0], "order");
        Commit placed = shards.define(hold);
        assertEquals(
                placed.sequence(), shards.ledger(0).retention().holds().get(0).sequence());
        assertEquals(1, shards.ledger(2).retention().holds().size());
        assertEquals(placed.sequence(), shards.define(hold).sequence());
    }

    @Test
    @Tag("full")
    @Timeout(120)
    void erasureByAgeAlsoErasesThePreparedCopyOfAValue() throws IOException, InterruptedException {
        shards.define(new Operation.AlterTable(TABLE, true), new Operation.SetRetention(TABLE, 0, 1));
        shards.write(shards.batch(TABLE, "Ada", "0a", "1a"));
        shards.recover();
        List<String> erased = new ArrayList<>();
        while (erased.isEmpty()) {
            Thread.sleep(20);
            shards.ledger(1)
                    .erasures(false, erasure -> erased.add(erasure.table().toString()));
        }
        assertEquals(List.of("_parts", TABLE.toString()), erased);
    }
}
