package io.blockdb.shards;

import io.blockdb.db.Condition;
import io.blockdb.db.Operation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a batch or a transaction reads and writes in one shard. */
record ShardReadWriteSet(
        String author, List<Operation> operations, List<Condition> conditions, byte @Nullable [] requestId) {
    /** About the size of an operation or a condition without its keys and its value. */
    private static final int ITEM_BYTES = 128;

    static ShardReadWriteSet of(Operation operation) {
        return new ShardReadWriteSet("", List.of(operation), List.of(), null);
    }

    ShardReadWriteSet endingWith(Operation.Step step) {
        List<Operation> all = new ArrayList<>(operations);
        all.add(step);
        return new ShardReadWriteSet(author, all, conditions, requestId);
    }

    /** The step of two-phase commit with which it ends. */
    Operation.Step step() {
        return (Operation.Step) operations.get(operations.size() - 1);
    }

    /** Whether it has puts or deletes, which the throttle limits. */
    boolean hasClientData() {
        return operations.stream().anyMatch(each -> each instanceof Operation.Put || each instanceof Operation.Delete);
    }

    /** About its size in a call. */
    long estimatedBytes() {
        long bytes = author.length() + (long) ITEM_BYTES * (operations.size() + conditions.size());
        for (Operation operation : operations) {
            if (operation instanceof Operation.Put put) {
                bytes += put.key().length + put.value().length;
            } else if (operation instanceof Operation.Delete delete) {
                bytes += delete.key().length;
            } else if (operation instanceof Operation.Decide decide) {
                bytes += (long) ITEM_BYTES * decide.parts().size();
            }
        }
        for (Condition condition : conditions) {
            if (condition instanceof Condition.OfKey ofKey) {
                bytes += ofKey.key().length;
            } else if (condition instanceof Condition.RangeUnchanged unchanged) {
                bytes += length(unchanged.range().from())
                        + length(unchanged.range().to());
            }
        }
        return bytes;
    }

    private static int length(byte @Nullable [] bound) {
        return bound == null ? 0 : bound.length;
    }
}
