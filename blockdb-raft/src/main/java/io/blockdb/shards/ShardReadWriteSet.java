package io.blockdb.shards;

import io.blockdb.db.Condition;
import io.blockdb.db.Operation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The writes of a batch or transaction in one shard, and the conditions that represent its reads there. */
record ShardReadWriteSet(
        String author, List<Operation> operations, List<Condition> conditions, byte @Nullable [] requestId) {
    /** The approximate size of an operation or condition, excluding its keys and value. */
    private static final int ITEM_BYTES = 128;

    static ShardReadWriteSet of(Operation operation) {
        return new ShardReadWriteSet("", List.of(operation), List.of(), null);
    }

    ShardReadWriteSet endingWith(Operation.Step step) {
        List<Operation> all = new ArrayList<>(operations);
        all.add(step);
        return new ShardReadWriteSet(author, all, conditions, requestId);
    }

    /** Returns the last operation, which must be a step of two-phase commit. */
    Operation.Step step() {
        return (Operation.Step) operations.get(operations.size() - 1);
    }

    /** Returns whether there are any puts or deletes. Only those are subject to the write throttle. */
    boolean hasClientData() {
        return operations.stream().anyMatch(each -> each instanceof Operation.Put || each instanceof Operation.Delete);
    }

    /** Estimates the size of this read-write set in a call between members. */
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
