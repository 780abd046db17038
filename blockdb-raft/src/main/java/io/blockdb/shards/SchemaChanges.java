package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.StateRoot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates and changes tables, indexes, rules and holds in all shards, each by one transaction whose home is shard 0.
 *
 * <p>Threading: any thread. Calls block.
 */
record SchemaChanges(ShardRouter router, TwoPhaseCoordinator coordinator, CrossShardReads reads) {
    private static final TableName TABLES = TableName.of("_tables");
    private static final TableName INDEXES = TableName.of("_indexes");
    private static final TableName RETENTION = TableName.of("_retention");
    private static final TableName HOLDS = TableName.of("_holds");
    private static final TableName RULES = TableName.of("_rules");

    /** As {@code DefinitionCommitter.commit}. Returns the entries in shard 0, once all shards have theirs. */
    Commit change(List<Operation> definitions, String author) throws IOException {
        // A cluster that never had a hold may have members that cannot read a release.
        if (definitions.get(0) instanceof Operation.ReleaseHold release
                && find(HOLDS, release.name()).isEmpty()) {
            throw new RefusedException(
                    Reason.NO_SUCH_HOLD, List.of(0), "there is no hold '" + release.name() + "', or it was released");
        }
        List<Operation> left = declaring(definitions);
        raiseLevel(definitions);
        for (; ; ) {
            int count = left.size();
            try {
                return inAllShards(left, author);
            } catch (RefusedException e) {
                List<Integer> numbers = e.operations().stream()
                        .map(number -> number % count)
                        .distinct()
                        .toList();
                if (e.reason() != Reason.PARTLY_STORED) {
                    throw numbers.isEmpty()
                            ? e
                            : new RefusedException(e.reason(), numbers, String.valueOf(e.getMessage()));
                }
                if (definitions.get(0) instanceof Operation.CreateTable && count > 1 && numbers.contains(0)) {
                    throw e; // The other definitions were meant for a new table.
                }
                if (numbers.size() == count) {
                    return existing(left.get(count - 1));
                }
                left = IntStream.range(0, count)
                        .filter(i -> !numbers.contains(i))
                        .mapToObj(left::get)
                        .toList();
            }
        }
    }

    /** A table that was never created exists only in the shards that have one of its keys. So it is created now. */
    private List<Operation> declaring(List<Operation> definitions) throws IOException {
        TableName table = neededTable(definitions.get(0));
        if (table == null || table.equals(TableName.DEFAULT)) {
            return definitions;
        }
        TableInfo info = reads.tables(false, null).stream()
                .map(CrossShardReads.Table::info)
                .filter(each -> each.name().equals(table))
                .findAny()
                .orElse(null);
        // The shards would refuse this too, but only after their level has risen.
        if (info == null && ShardLedger.raiseFor(definitions) != null) {
            throw new RefusedException(Reason.NO_SUCH_TABLE, List.of(0), "there is no table '" + table + "'");
        }
        if (info == null || info.declared()) {
            return definitions;
        }
        List<Operation> all = new ArrayList<>(definitions);
        boolean erasable =
                all.stream().anyMatch(each -> each instanceof Operation.AlterTable alter && alter.erasable());
        all.removeIf(Operation.AlterTable.class::isInstance);
        all.add(0, new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, erasable));
        return all;
    }

    /** The table that must exist for a definition, or null. */
    private static @Nullable TableName neededTable(Operation definition) {
        if (definition instanceof Operation.AlterTable alter) {
            return alter.table();
        }
        if (definition instanceof Operation.SetProved set) {
            return set.table();
        }
        if (definition instanceof Operation.SetRule set) {
            return set.table();
        }
        if (definition instanceof Operation.SetRetention set) {
            return set.table();
        }
        if (definition instanceof Operation.PlaceHold hold) {
            return hold.table();
        }
        return definition instanceof Operation.CreateIndex index && !index.unique() ? index.table() : null;
    }

    /** Shard 0 goes first. It has all members, so it refuses if any of them runs an older release. */
    private void raiseLevel(List<Operation> definitions) throws IOException {
        Operation.RaiseLevel raise = ShardLedger.raiseFor(definitions);
        for (int shard : raise == null ? List.<Integer>of() : router.all()) {
            try {
                Commit unused = router.write(shard, ShardReadWriteSet.of(Objects.requireNonNull(raise)));
            } catch (RefusedException e) {
                if (e.reason() != Reason.LEVEL_CONFLICT) {
                    throw e;
                }
                // The shard has a higher level already.
            }
        }
    }

    private Commit inAllShards(List<Operation> operations, String author) throws IOException {
        PartitionedBatch partitioned = new PartitionedBatch(router.layout(), author, null);
        router.all().forEach(shard -> operations.forEach(operation -> partitioned.write(shard, operation)));
        ShardCommit written = coordinator.write(partitioned);
        Commit commit = written.commit();
        coordinator.endNow(
                new Operation.EndPart(
                        Objects.requireNonNull(written.transaction()), commit.sequence() + operations.size()),
                partitioned.parts());
        // The answer for a hold or an index is its own entry, also if its table was created before it.
        int end = operations.size() - 1;
        return operations.get(end) instanceof Operation.PlaceHold
                        || operations.get(end) instanceof Operation.CreateIndex
                ? new Commit(
                        commit.sequence() + end,
                        commit.entries() - end,
                        commit.height(),
                        commit.blockHash(),
                        commit.timestamp(),
                        commit.existing())
                : commit;
    }

    private Commit existing(Operation operation) throws IOException {
        if (operation instanceof Operation.CreateIndex index) {
            return existing(INDEXES, index.table() + "/" + index.name());
        }
        if (operation instanceof Operation.PlaceHold hold) {
            return existing(HOLDS, hold.name());
        }
        if (operation instanceof Operation.SetProved set) {
            return existing(StateRoot.TABLE, set.table().toString());
        }
        if (operation instanceof Operation.SetRule set) {
            return existing(RULES, set.table().toString());
        }
        if (operation instanceof Operation.SetImplicitTables) {
            return existing(RULES, "_implicit");
        }
        if (operation instanceof Operation.SetRetention set) {
            return existing(RETENTION, set.table().toString());
        }
        TableName table = operation instanceof Operation.AlterTable alter
                ? alter.table()
                : ((Operation.CreateTable) operation).table();
        return existing(TABLES, table.toString());
    }

    private Optional<CrossShardReads.LocatedRow> find(TableName table, String key) throws IOException {
        return router.read(0, source -> source.find(table, key.getBytes(UTF_8), null));
    }

    private Commit existing(TableName table, String key) throws IOException {
        CrossShardReads.LocatedRow entry = find(table, key).orElseThrow();
        return new Commit(
                entry.row().sequence(),
                1,
                entry.block().height(),
                entry.block().hash(),
                entry.block().timestamp(),
                true);
    }
}
