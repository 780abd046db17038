package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.ShardLayout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A batch or transaction, split into one read-write set for each shard. The first shard that is added is the
 * <i>home</i> shard, which stores the commit record.
 *
 * <p>Threading: one thread builds it, after which any thread may read it.
 */
final class PartitionedBatch {
    private final ShardLayout layout;
    private final String author;
    private final byte @Nullable [] requestId;
    private final Map<Integer, ShardReadWriteSet> readWriteSets = new LinkedHashMap<>();

    /** The shard of each operation, in the order of the original batch. */
    private final List<Integer> shardOfOperation = new ArrayList<>();

    PartitionedBatch(ShardLayout layout, String author, byte @Nullable [] requestId) {
        this.layout = layout;
        this.author = author;
        this.requestId = requestId;
    }

    /**
     * Splits a batch whose conditions are on single keys. Conditions on permissions are dropped, because permissions
     * are stored in shard 0, which would then take part in every batch.
     */
    static PartitionedBatch of(ShardLayout layout, WriteBatch batch) {
        PartitionedBatch partitioned = new PartitionedBatch(layout, batch.author(), batch.requestId());
        batch.operations().forEach(partitioned::write);
        batch.conditions().stream()
                .filter(condition -> !condition.isOnRights())
                .forEach(condition -> partitioned.expect((Condition.OfKey) condition));
        return partitioned;
    }

    void write(Operation operation) {
        if (operation instanceof Operation.Put put) {
            write(layout.shardOf(put.table(), put.key()), put);
        } else {
            Operation.Delete delete = (Operation.Delete) operation;
            write(layout.shardOf(delete.table(), delete.key()), delete);
        }
    }

    void write(int shard, Operation operation) {
        readWriteSet(shard).operations().add(operation);
        shardOfOperation.add(shard);
    }

    void expect(Condition.OfKey condition) {
        expect(layout.shardOf(condition.table(), condition.key()), condition);
    }

    void expect(int shard, Condition condition) {
        readWriteSet(shard).conditions().add(condition);
    }

    /** Includes a shard in the transaction, even if nothing is read or written there. */
    void include(int shard) {
        ShardReadWriteSet unused = readWriteSet(shard);
    }

    /** Returns a shard's read-write set, creating it if necessary. Only the home's set carries the request id. */
    ShardReadWriteSet readWriteSet(int shard) {
        return readWriteSets.computeIfAbsent(
                shard,
                unused -> new ShardReadWriteSet(
                        author, new ArrayList<>(), new ArrayList<>(), readWriteSets.isEmpty() ? requestId : null));
    }

    int home() {
        return readWriteSets.keySet().iterator().next();
    }

    /** Returns all shards that the batch involves, the home first. */
    List<Integer> shards() {
        return List.copyOf(readWriteSets.keySet());
    }

    /** Returns the participants: all involved shards except the home. */
    List<Integer> parts() {
        return shards().subList(1, readWriteSets.size());
    }

    /** Returns the tables that the batch writes to in one of its shards. */
    Set<TableName> writtenTables(int shard) {
        Set<TableName> tables = new HashSet<>();
        for (Operation operation : readWriteSet(shard).operations()) {
            tables.add(operation instanceof Operation.Put put ? put.table() : ((Operation.Delete) operation).table());
        }
        return tables;
    }

    boolean writes() {
        return !shardOfOperation.isEmpty();
    }

    /**
     * Checks the whole batch, over all shards, against the limits of a single batch.
     *
     * @throws IllegalArgumentException if it exceeds a limit
     */
    void checkLimits() {
        List<Operation> operations = new ArrayList<>();
        List<Condition> conditions = new ArrayList<>();
        for (ShardReadWriteSet readWriteSet : readWriteSets.values()) {
            operations.addAll(readWriteSet.operations());
            conditions.addAll(readWriteSet.conditions());
        }
        if (writes()) {
            Batch unused = new Batch(
                    author, operations, Collections.nCopies(operations.size(), Batch.NO_SALT), requestId, conditions);
        }
    }

    /**
     * Merges the rejections of several shards into one, translating each shard's operation numbers to those of the
     * whole batch.
     */
    RefusedException refusal(Map<Integer, RefusedException> byShard) {
        RefusedException first = Collections.min(byShard.values(), Comparator.comparing(RefusedException::reason));
        List<Integer> numbers = new ArrayList<>();
        // These messages name a table or part of a constraint, so only rejections with the same message can be merged.
        boolean specific = first.reason() == Reason.RULE_VIOLATED || first.reason() == Reason.NO_SUCH_TABLE;
        byShard.forEach((shard, refused) -> {
            if (refused.reason() == first.reason()
                    && (!specific || Objects.equals(refused.getMessage(), first.getMessage()))) {
                int[] ofShard = IntStream.range(0, shardOfOperation.size())
                        .filter(i -> shardOfOperation.get(i).equals(shard))
                        .toArray();
                refused.operations().forEach(number -> numbers.add(ofShard[number]));
            }
        });
        if (numbers.isEmpty()) {
            return first;
        }
        numbers.sort(null);
        return switch (first.reason()) {
            case DUPLICATE_KEY ->
                new DuplicateKeyException(
                        numbers,
                        "the keys of operations " + numbers + " already exist with other values; nothing was written");
            case PARTLY_STORED ->
                new RefusedException(
                        Reason.PARTLY_STORED,
                        numbers,
                        "operations " + numbers
                                + " (counted from 0) repeat write-once records that a different batch already stored."
                                + " Remove those operations and send any remaining ones again; nothing was written");
            case KEY_TWICE ->
                new RefusedException(
                        Reason.KEY_TWICE,
                        numbers,
                        "an earlier operation of the batch writes the same key; a batch may write a key once");
            default -> new RefusedException(first.reason(), numbers, String.valueOf(first.getMessage()));
        };
    }
}
