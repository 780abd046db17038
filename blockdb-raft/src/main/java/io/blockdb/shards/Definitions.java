package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * Creates and changes tables and indexes in all shards, each by one transaction whose home is shard 0.
 *
 * <p>Threading: any thread. Calls block.
 */
record Definitions(Router router, Coordinator coordinator, Reads reads) {
    private static final TableName TABLES = TableName.of("_tables");
    private static final TableName INDEXES = TableName.of("_indexes");

    /** Returns the entry in shard 0, once all shards have theirs. */
    Commit change(Operation operation, String author) throws IOException {
        // A table that was never created exists only in the shards that have one of its keys.
        if (operation instanceof Operation.AlterTable alter && isOnlyUsed(alter.table())) {
            return inAllShards(
                    new Operation.CreateTable(alter.table(), TablePolicy.WRITE_ONCE, alter.erasable()), author);
        }
        if (operation instanceof Operation.CreateIndex index && !index.unique() && isOnlyUsed(index.table())) {
            inAllShards(new Operation.CreateTable(index.table(), TablePolicy.WRITE_ONCE, false), author);
        }
        return inAllShards(operation, author);
    }

    private boolean isOnlyUsed(TableName name) throws IOException {
        return !name.equals(TableName.DEFAULT)
                && reads.tables(false, null).stream()
                        .anyMatch(table -> table.info().name().equals(name)
                                && !table.info().declared());
    }

    private Commit inAllShards(Operation operation, String author) throws IOException {
        Split split = new Split(router.layout(), author, null);
        router.all().forEach(shard -> split.write(shard, operation));
        Committed written;
        try {
            written = coordinator.write(split);
        } catch (RefusedException e) {
            if (e.reason() == Reason.PARTLY_STORED) {
                return existing(operation);
            }
            throw e.operations().isEmpty()
                    ? e
                    : new RefusedException(e.reason(), List.of(0), String.valueOf(e.getMessage()));
        }
        Commit commit = written.commit();
        coordinator.endNow(
                new Operation.EndPart(Objects.requireNonNull(written.transaction()), commit.sequence() + 1),
                split.parts());
        return commit;
    }

    private Commit existing(Operation operation) throws IOException {
        String key = operation instanceof Operation.CreateIndex index
                ? index.table() + "/" + index.name()
                : (operation instanceof Operation.AlterTable alter
                                ? alter.table()
                                : ((Operation.CreateTable) operation).table())
                        .toString();
        TableName table = operation instanceof Operation.CreateIndex ? INDEXES : TABLES;
        Reads.Found entry = router.read(0, source -> source.find(table, key.getBytes(UTF_8), null))
                .orElseThrow();
        return new Commit(
                entry.row().sequence(),
                1,
                entry.block().height(),
                entry.block().hash(),
                entry.block().timestamp(),
                true);
    }
}
