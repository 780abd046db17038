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
 * Creates and changes tables, indexes, constraints, retention rules and legal holds. Each change is one transaction on
 * all shards. For an administrator's change, shard 0 is the home, which stores the commit record.
 *
 * <p>Threading: thread-safe. Calls block.
 */
record SchemaChanges(ShardRouter router, TwoPhaseCoordinator coordinator, CrossShardReads reads) {
    private DefinitionReader reader() {
        return new DefinitionReader(router);
    }

    /**
     * Commits definitions in all shards, skipping any that are already in effect. Resolves the participants before
     * returning, and returns the commit in shard 0.
     */
    Commit change(List<Operation> definitions, String author) throws IOException {
        // Reject the release of an unknown hold before proposing it. A cluster that never had a hold may have members
        // that cannot decode this operation.
        if (definitions.get(0) instanceof Operation.ReleaseHold release
                && reader().entry(0, Definition.Id.of(release)).isEmpty()) {
            throw new RefusedException(
                    Reason.NO_SUCH_HOLD, List.of(0), "there is no hold '" + release.name() + "', or it was released");
        }
        if (areInForce(definitions)) {
            return existing(definitions.get(definitions.size() - 1));
        }
        List<Operation> remaining = declaring(definitions);
        raiseLevel(definitions);
        for (; ; ) {
            int count = remaining.size();
            try {
                return inAllShards(remaining, author);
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
                    throw e; // The table exists, and the other definitions were meant only for a new one.
                }
                if (numbers.size() == count) {
                    return existing(remaining.get(count - 1));
                }
                remaining = IntStream.range(0, count)
                        .filter(i -> !numbers.contains(i))
                        .mapToObj(remaining::get)
                        .toList();
            }
        }
    }

    /**
     * Returns whether shard 0 alone shows that all the definitions are already in effect. Releasing a hold or deleting
     * an index never counts, because repeating either is an error.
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

    /** Commits definitions on which the shards differ, writing each one only to the shards that lack it. */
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
     * Makes one change to a definition in each outdated shard, towards the version that is safe to copy. Returns false
     * if the definition has changed since it was read.
     *
     * <p>A batch cannot have a condition on a system table. The commit record therefore goes to an up-to-date shard,
     * which writes nothing else. The outdated shards lock the definition by preparing, and the definition is reread
     * before the commit.
     */
    boolean copy(DefinitionVersions difference) throws IOException {
        Version goal = Objects.requireNonNull(difference.safeToCopy());
        PartitionedBatch partitioned = withAllShards(goal.shard(), "");
        List<Operation> steps = new ArrayList<>();
        for (Version stored : difference.all()) {
            if (!stored.agreesWith(goal)) {
                Operation step = stored.definition().stepTo(goal.definition());
                if (step instanceof Operation.CreateTable create && hasKeys(stored.shard(), create.table())) {
                    // The table must remain write-once in that shard, but has to accept legal holds and retention
                    // rules.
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
        return !router.read(shard, shardReader -> shardReader.list(keys, 1, null))
                .rows()
                .isEmpty();
    }

    /**
     * Creates an empty transaction that involves all shards. Every shard thus records every schema change. After a loss
     * of blocks, those records show which shard is behind.
     */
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

    /**
     * Returns the definitions, preceded by the creation of their table if that table exists only implicitly. An
     * implicit table exists only in the shards that hold one of its keys.
     */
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
        // The shards would reject this too, but only after their feature version had been raised.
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

    /** Returns the table that must exist before a definition is committed, or null if it needs none. */
    private static @Nullable TableName neededTable(Operation definition) {
        boolean needsNone = definition instanceof Operation.CreateTable
                || definition instanceof Operation.DeleteIndex
                || (definition instanceof Operation.CreateIndex index && index.unique());
        return needsNone ? null : Definition.tableOf(definition);
    }

    /**
     * Raises every shard's feature version to the one that the definitions need. Shard 0 goes first, because every
     * member has a replica of it. Shard 0 therefore rejects the raise if any member runs an older release.
     */
    private void raiseLevel(List<Operation> definitions) throws IOException {
        Operation.RaiseLevel raise = ShardLedger.raiseFor(definitions);
        for (int shard : raise == null ? List.<Integer>of() : router.all()) {
            try {
                Commit unused = router.write(shard, ShardReadWriteSet.of(Objects.requireNonNull(raise)));
            } catch (RefusedException e) {
                if (e.reason() != Reason.LEVEL_CONFLICT) {
                    throw e;
                }
                // The shard already has a higher feature version.
            }
        }
    }

    private Commit inAllShards(List<Operation> operations, String author) throws IOException {
        PartitionedBatch partitioned = withAllShards(0, author);
        router.all().forEach(shard -> operations.forEach(operation -> partitioned.write(shard, operation)));
        Commit commit = commit(partitioned);
        // For a hold or an index, return its own entry, even if the batch created the table first.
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
