package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.service.Definition;
import io.blockdb.shards.DefinitionVersions.Version;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates and changes tables, indexes, rules and holds in all shards, each by one transaction of all shards. Shard 0 is
 * the home of an admin's change.
 *
 * <p>Threading: any thread. Calls block.
 */
record SchemaChanges(ShardRouter router, TwoPhaseCoordinator coordinator, CrossShardReads reads) {
    private DefinitionReader reader() {
        return new DefinitionReader(router);
    }

    /** As {@code DefinitionCommitter.commit}. Returns the entries in shard 0, once all shards have theirs. */
    Commit change(List<Operation> definitions, String author) throws IOException {
        // A cluster that never had a hold may have members that cannot read a release.
        if (definitions.get(0) instanceof Operation.ReleaseHold release
                && reader().entry(0, Definition.Id.of(release)).isEmpty()) {
            throw new RefusedException(
                    Reason.NO_SUCH_HOLD, List.of(0), "there is no hold '" + release.name() + "', or it was released");
        }
        if (areInForce(definitions)) {
            return existing(definitions.get(definitions.size() - 1));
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

    /**
     * Whether shard 0 can tell alone that a command only repeats an earlier one. A repeated release or deletion is an
     * error.
     */
    private boolean areInForce(List<Operation> definitions) throws IOException {
        for (Operation each : definitions) {
            if (each instanceof Operation.ReleaseHold
                    || each instanceof Operation.DeleteIndex
                    || (each instanceof Operation.CreateTable && definitions.size() > 1)) {
                return false;
            }
            Version stored = reader().version(0, Definition.Id.of(each));
            if (!stored.hasEntry() || !stored.definition().fulfils(each)) {
                return false;
            }
        }
        return true;
    }

    /** As {@link #change}, for definitions in which the shards differ. Each shard gets those that it lacks. */
    Commit settle(List<Operation> definitions, String author) throws IOException {
        PartitionedBatch partitioned = withAllShards(0, author);
        for (Operation definition : definitions) {
            for (Version stored : reader().versions(Definition.Id.of(definition), router.all())
                    .all()) {
                if (!stored.definition().fulfils(definition)) {
                    partitioned.write(stored.shard(), definition);
                }
            }
        }
        if (!partitioned.writes()) {
            return change(definitions, author);
        }
        raiseLevel(definitions);
        return commit(partitioned);
    }

    /**
     * Takes the shards that are behind one step towards the version that is safe to copy. Returns false if it has
     * changed since it was read.
     *
     * <p>A batch cannot have a condition on a system table. So the home is a shard that writes nothing. The others lock
     * the definition with their parts, and it is read again before the commit.
     */
    boolean copy(DefinitionVersions difference) throws IOException {
        Version goal = Objects.requireNonNull(difference.safeToCopy());
        PartitionedBatch partitioned = withAllShards(goal.shard(), "");
        List<Operation> steps = new ArrayList<>();
        for (Version stored : difference.all()) {
            if (!stored.agreesWith(goal)) {
                Operation step = stored.definition().stepTo(goal.definition());
                if (step instanceof Operation.CreateTable create && hasKeys(stored.shard(), create.table())) {
                    // The table stays write-once there, but must take holds and rules.
                    step = new Operation.AlterTable(create.table(), create.erasable());
                }
                partitioned.write(stored.shard(), step);
                steps.add(step);
            }
        }
        raiseLevel(steps);
        return coordinator.commitIf(
                coordinator.newId() + Definition.COPY_SUFFIX,
                partitioned,
                () -> difference.areUnchangedIn(reader().versions(difference.id(), router.all())));
    }

    private boolean hasKeys(int shard, TableName table) throws IOException {
        ShardScanSpec keys = new ShardScanSpec(table, KeyRange.all(), false, true, false);
        return !router.read(shard, source -> source.list(keys, 1, null)).rows().isEmpty();
    }

    /** Every shard records every change, because after a loss that shows which one is behind. */
    private PartitionedBatch withAllShards(int home, String author) throws IOException {
        PartitionedBatch partitioned = new PartitionedBatch(router.layout(), author, null);
        partitioned.include(home);
        router.all().forEach(partitioned::include);
        return partitioned;
    }

    private Commit commit(PartitionedBatch partitioned) throws IOException {
        ShardCommit written = coordinator.write(partitioned);
        Commit commit = written.commit();
        coordinator.resolveNow(
                new Operation.EndPart(
                        Objects.requireNonNull(written.transaction()),
                        commit.sequence()
                                + partitioned.readWriteSet(0).operations().size()),
                partitioned.parts());
        return commit;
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
        boolean needsNone = definition instanceof Operation.CreateTable
                || definition instanceof Operation.DeleteIndex
                || (definition instanceof Operation.CreateIndex index && index.unique());
        return needsNone ? null : Definition.tableOf(definition);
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
        PartitionedBatch partitioned = withAllShards(0, author);
        router.all().forEach(shard -> operations.forEach(operation -> partitioned.write(shard, operation)));
        Commit commit = commit(partitioned);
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
        CrossShardReads.LocatedRow entry =
                reader().entry(0, Definition.Id.of(operation)).orElseThrow();
        return new Commit(
                entry.row().sequence(),
                1,
                entry.block().height(),
                entry.block().hash(),
                entry.block().timestamp(),
                true);
    }
}
