package io.blockdb.shards;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A rule, and the switch for implicit tables, bind all shards from the moment of their decision. */
class RulesOfShardsTest extends WithThreeShards {
    private static final TableName TYPO = TableName.of("typo");
    private static final Operation RULE = new Operation.SetRule(TABLE, "n >= 0 and m = 1");
    private static final Operation OFF = new Operation.SetImplicitTables(false);
    private static final String BAD = "{\"n\":-1}";

    private PartitionedBatch inAllShards(Operation operation) {
        PartitionedBatch partitioned = new PartitionedBatch(shards.layout, "", null);
        IntStream.range(0, ThreeShards.COUNT).forEach(shard -> partitioned.write(shard, operation));
        return partitioned;
    }

    @Test
    void aCommittedConstraintIsEnforcedByAShardThatHasOnlyPreparedIt() throws IOException {
        shards.define(new Operation.SetImplicitTables(true));
        shards.decide("rule", inAllShards(RULE));
        refused(Reason.RULE_VIOLATED, () -> shards.write(shards.batch(TABLE, BAD, "1a")));
        shards.decide("switch", inAllShards(OFF));
        shards.restart();
        refused(Reason.NO_SUCH_TABLE, () -> shards.write(shards.batch(TYPO, BAD, "2a")));
        assertTrue(shards.define(RULE).existing());
        assertTrue(shards.define(OFF).existing());
    }

    @Test
    void theChangeWaitsForAWriteThatWasPreparedWithoutIt() throws IOException {
        shards.define(new Operation.SetImplicitTables(true));
        shards.prepare("values", 1, shards.puts(BAD, "0a", "1a"));
        refused(Reason.LOCKED, () -> shards.shard(1).propose(ShardReadWriteSet.of(RULE)));
        shards.prepare("table", 1, PartitionedBatch.of(shards.layout, shards.batch(TYPO, BAD, "0a", "2a")));
        refused(Reason.LOCKED, () -> shards.shard(2).propose(ShardReadWriteSet.of(OFF)));
    }

    @Test
    void theMessageOfARefusalFitsEachOperationThatItNames() throws IOException {
        shards.define(RULE);
        WriteBatch batch = shards.batch(TABLE, "{\"n\":1,\"m\":1}", "0a")
                .put(TABLE, shards.key("1a"), bytes(BAD))
                .put(TABLE, shards.key("2a"), bytes("{\"n\":1}"))
                .put(TABLE, shards.key("1b"), bytes(BAD));
        RefusedException refusal = refused(Reason.RULE_VIOLATED, () -> shards.write(batch));
        assertEquals(List.of(1, 3), refusal.operations());
        assertTrue(refusal.getMessage().contains("n >= 0,"), refusal::getMessage);
        assertEquals("- - -", shards.stored("0a", "1a", "2a"));
    }

    @Test
    void aRequestThatIsOlderThanTheRuleGetsItsFirstAnswer() throws IOException {
        WriteBatch batch = shards.batch(TABLE, BAD, "0a", "1a").requestId("r");
        shards.write(batch);
        shards.define(RULE);
        assertTrue(shards.write(batch).commit().existing());
    }

    @Test
    void aTableThatWasOnlyWrittenToGetsItsRuleInEveryShard() throws IOException {
        shards.write(shards.batch(TYPO, BAD, "1a"));
        shards.define(new Operation.SetRule(TYPO, "n >= 0"));
        shards.move(2);
        refused(Reason.RULE_VIOLATED, () -> shards.write(shards.batch(TYPO, BAD, "2a")));
    }
}
