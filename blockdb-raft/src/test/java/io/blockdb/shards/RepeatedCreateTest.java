package io.blockdb.shards;

import static io.blockdb.db.RetentionRule.period;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.results.TableCreation;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A create that meets a concurrent or an interrupted change of its table leaves that change in all shards. */
class RepeatedCreateTest extends WithThreeShards {
    private static final TableName VISITS = TableName.of("visits");
    private static final Operation CREATE = new Operation.CreateTable(VISITS, TablePolicy.VERSIONED, true);
    private static final List<Operation> AT_START =
            List.of(CREATE, Operation.SetRetention.of(VISITS, period("1d"), period("2d")));
    private static final Operation LENGTHEN = Operation.SetRetention.of(VISITS, null, period("10y"));

    /** Creates the table. Somebody else commits the operations after it has read, and before it proposes. */
    private TableCreation create(Operation... meanwhile) throws IOException {
        AtomicBoolean pending = new AtomicBoolean(meanwhile.length > 0);
        return shards.ledger(0).shard().createTable(AT_START, planned -> {
            if (pending.getAndSet(false)) {
                shards.define(meanwhile);
            }
            return shards.define(planned.toArray(Operation[]::new));
        });
    }

    private void interruptAt(String call, Operation... operations) throws IOException {
        new SchemaChanges(shards.router, shards.over(ThreeShards.deadFrom(call)), shards.reads)
                .change(List.of(operations), "");
        assertFalse(shards.openParts().isEmpty());
    }

    private void assertInAllShards(String keep, String eraseAfter) throws IOException {
        shards.recover();
        for (int shard = 0; shard < ThreeShards.COUNT; shard++) {
            assertEquals(
                    new RetentionRule(period(keep), period(eraseAfter)),
                    shards.ledger(shard).retention().rule(VISITS));
        }
    }

    @Test
    void aConcurrentCreateWins() throws IOException {
        assertEquals(Map.of("erase_after", "10y"), create(CREATE, LENGTHEN).differences());
        assertInAllShards("1d", "10y");
    }

    @Test
    void aConcurrentAlterWins() throws IOException {
        shards.define(CREATE);
        assertEquals(
                Map.of("keep", "1y", "erase_after", "10y"),
                create(Operation.SetRetention.of(VISITS, period("1y"), period("10y")))
                        .differences());
        assertInAllShards("1y", "10y");
    }

    @Test
    void anAlterThatOnlyItsHomeHasWrittenStays() throws IOException {
        create();
        interruptAt("end", LENGTHEN);
        assertEquals(Map.of("erase_after", "10y"), create().differences());
        assertInAllShards("1d", "10y");
    }

    @Test
    void aCreateThatOnlyItsHomeHasWrittenStays() throws IOException {
        interruptAt("end", CREATE, LENGTHEN);
        assertFalse(create().created());
        assertInAllShards("1d", "10y");
    }

    @Test
    void aCreateThatWasNeverDecidedLeavesTheTableNew() throws IOException {
        assertThrows(IOException.class, () -> interruptAt("decide", CREATE, LENGTHEN));
        shards.recover();
        assertTrue(create().created());
        assertInAllShards("1d", "2d");
    }
}
