package io.blockdb.shards;

import io.blockdb.db.Condition;
import io.blockdb.db.Operation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a batch or a transaction reads and writes in one shard. */
record ShardReadWriteSet(
        String author, List<Operation> operations, List<Condition> conditions, byte @Nullable [] requestId) {
    static ShardReadWriteSet of(Operation operation) {
        return new ShardReadWriteSet("", List.of(operation), List.of(), null);
    }

    ShardReadWriteSet endingWith(Operation.Step step) {
        List<Operation> all = new ArrayList<>(operations);
        all.add(step);
        return new ShardReadWriteSet(author, all, conditions, requestId);
    }
}
