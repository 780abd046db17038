package io.blockdb.shards;

import io.blockdb.db.Condition;
import io.blockdb.db.Operation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a batch or a transaction reads and writes in one shard. */
record Share(String author, List<Operation> operations, List<Condition> conditions, byte @Nullable [] requestId) {
    static Share of(Operation operation) {
        return new Share("", List.of(operation), List.of(), null);
    }

    Share endingWith(Operation.Step step) {
        List<Operation> all = new ArrayList<>(operations);
        all.add(step);
        return new Share(author, all, conditions, requestId);
    }
}
