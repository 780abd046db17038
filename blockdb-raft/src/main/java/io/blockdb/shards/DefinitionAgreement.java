package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.VerifyReport;
import io.blockdb.service.Definition;
import io.blockdb.service.DefinitionMismatch;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks, on one member, whether all shards have the same definitions (tables, indexes, constraints, retention rules
 * and legal holds). It repairs differences where that is safe, and rejects the affected writes and erasures until the
 * shards agree.
 *
 * <p>Definitions differ only after a shard has lost blocks, and a cluster accepts such a shard only while it is being
 * formed. A member therefore compares each shard with shard 0 once after startup, and afterwards rereads only the
 * definitions that differed. Nothing is persisted. Until a shard has been compared, this member sends it no writes and
 * erases nothing by age.
 *
 * <p>Threading: thread-safe. Methods that throw {@link IOException} may block.
 */
public final class DefinitionAgreement {
    private static final Logger LOG = LoggerFactory.getLogger(DefinitionAgreement.class);

    /** The rejection reasons after which copying the same definition may succeed later. */
    private static final Set<Reason> TRANSIENT_REJECTIONS =
            Set.of(Reason.LOCKED, Reason.TRANSACTION_ENDED, Reason.OLDER_MEMBER);

    private final List<Integer> allShards;
    private final ShardRouter router;
    private final DefinitionReader reader;
    private final SchemaChanges changes;
    private final Supplier<BlockDb> firstShard;
    private final IntPredicate available;
    private final Lock comparing = new ReentrantLock();
    private final Lock copying = new ReentrantLock(true);

    /**
     * The shards that have been compared with shard 0. A shard is added only after its {@link #differences} are
     * recorded, so a reader must read this set before that map.
     */
    private final Set<Integer> compared = ConcurrentHashMap.newKeySet();

    private final Map<Definition.Id, DefinitionVersions> differences = new ConcurrentSkipListMap<>();

    /**
     * The definitions that a ledger has rejected when they were copied to it. Copying them is not retried until some
     * difference changes, because every attempt appends entries to the ledgers.
     */
    private final Set<Definition.Id> rejectedCopies = ConcurrentHashMap.newKeySet();

    /**
     * For each table whose policy (write-once or versioned) differs between shards, the first mismatch that was found.
     */
    private final Map<Definition.Id, DefinitionMismatch> policyMismatches = new ConcurrentSkipListMap<>();

    /**
     * Creates a tracker that has compared no shard yet.
     *
     * @param firstShard supplies this member's replica of shard 0. The replica may lag, but must have served since
     *     startup
     * @param available tests whether a shard recently had a quorum
     */
    DefinitionAgreement(int shards, SchemaChanges changes, Supplier<BlockDb> firstShard, IntPredicate available) {
        this.allShards = IntStream.range(0, shards).boxed().toList();
        this.router = changes.router();
        this.reader = new DefinitionReader(router);
        this.changes = changes;
        this.firstShard = firstShard;
        this.available = available;
    }

    // ---- Comparing

    /**
     * Compares the definitions of shard 0 with those of each available shard that has not been compared yet.
     *
     * @throws IOException if reading a shard fails. The other shards are still compared
     */
    public void compareAvailable() throws IOException {
        Collection<IOException> failures = compare(List.of()).values();
        if (!failures.isEmpty()) {
            throw failures.iterator().next();
        }
    }

    private void requireCompared(List<Integer> shards) throws IOException {
        Map<Integer, IOException> failures = compared.containsAll(shards) ? Map.of() : compare(shards);
        for (int shard : shards) {
            if (failures.containsKey(shard)) {
                throw failures.get(shard);
            }
        }
    }

    /**
     * Compares the {@code needed} shards, and all other available ones, with shard 0 unless that was already done.
     * Returns the failures by shard.
     */
    private Map<Integer, IOException> compare(Collection<Integer> needed) throws IOException {
        List<Integer> shards = reachable(needed);
        Map<Integer, IOException> failures = new TreeMap<>();
        for (int shard : needed) {
            if (!compared.contains(shard)) {
                // Wait for an unavailable shard here, before the lock is taken.
                ShardReader.Head unused =
                        router.read(shard, shardReader -> shardReader.head(ShardReader.NOW, Long.MAX_VALUE));
            }
        }
        comparing.lock();
        try {
            // Two shards may agree while both lack a definition that a third has. So mark no shard as compared until
            // all have been read.
            List<Integer> read = new ArrayList<>(List.of(0));
            for (int shard : shards.subList(1, shards.size())) {
                try {
                    if (!compared.contains(shard)) {
                        compareWithFirst(shard).forEach(each -> LOG.warn("{}. {}", each.text(), each.advice()));
                        read.add(shard);
                    }
                } catch (IOException e) {
                    failures.put(shard, e);
                }
            }
            compared.addAll(read);
            return failures;
        } finally {
            comparing.unlock();
        }
    }

    /**
     * Compares a shard's definitions with those of shard 0, and records the differences. Returns the mismatches of
     * table policy, which cannot be repaired and block nothing.
     */
    private List<DefinitionMismatch> compareWithFirst(int shard) throws IOException {
        List<DefinitionMismatch> permanent = new ArrayList<>();
        for (Definition.Kind kind : Definition.Kind.values()) {
            // Reading the local replica needs no quorum of shard 0. That replica may lag, so refresh() confirms each
            // mismatch.
            for (DefinitionMismatch found : DefinitionMismatch.between(
                    Definition.all(kind, firstShard.get().snapshot()), shard, reader.list(shard, kind))) {
                if (found.isPermanent()) {
                    permanent.add(found);
                    policyMismatches.putIfAbsent(found.first().id(), found);
                } else if (!differences.containsKey(found.first().id())) {
                    refresh(found.first().id(), List.of(shard));
                }
            }
        }
        return permanent;
    }

    private List<Integer> reachable(Collection<Integer> needed) {
        return allShards.stream()
                .filter(shard -> shard == 0 || needed.contains(shard) || available.test(shard))
                .toList();
    }

    /**
     * Rereads one definition from the reachable shards, and records whether they differ in it. A known difference is
     * updated only if all shards that it involves, and all shards compared so far, are reachable.
     */
    private void refresh(Definition.Id id, Collection<Integer> needed) throws IOException {
        List<Integer> shards = reachable(needed);
        DefinitionVersions known = differences.get(id);
        if (known != null && !(shards.containsAll(known.shards()) && shards.containsAll(compared))) {
            return;
        }
        DefinitionVersions now = reader.versions(id, shards);
        if (now.agree()) {
            differences.remove(id);
            // A table whose definition was just copied to a shard may have remained write-once there.
            now.permanentMismatches().forEach(each -> policyMismatches.putIfAbsent(id, each));
        } else {
            differences.put(id, now);
        }
        if (known != null && !known.areUnchangedIn(now)) {
            rejectedCopies.clear();
        }
    }

    /** Compares the definitions of all shards again, and returns the verification report with the mismatches added. */
    public VerifyReport verify(VerifyReport report) throws IOException {
        String outage = outage();
        if (outage != null) {
            return DefinitionMismatch.addTo(
                    report, List.of(), List.of("the definitions of the shards were not compared, because " + outage));
        }
        refreshAll(() -> {});
        List<DefinitionMismatch> found = new ArrayList<>();
        for (int shard : allShards.subList(1, allShards.size())) {
            found.addAll(compareWithFirst(shard));
        }
        differences.values().forEach(each -> found.addAll(each.mismatches()));
        return DefinitionMismatch.addTo(report, found, List.of());
    }

    /** Rereads all definitions that are known to differ, to notice repairs made by other members. */
    void refreshAll(Runnable progress) throws IOException {
        for (Definition.Id id : differences.keySet()) {
            refresh(id, List.of());
            progress.run();
        }
    }

    // ---- Repairing

    /**
     * Rereads the differences that {@code which} selects, and copies the newest version to the outdated shards wherever
     * that is safe without an administrator.
     */
    void catchUp(Predicate<DefinitionVersions> which, Runnable progress) throws IOException {
        // Repeat, because one copy can enable another: a table must stay erasable until its erase_after is off.
        for (boolean copied = true; copied; ) {
            copied = false;
            for (DefinitionVersions each : differences.values()) {
                if (which.test(each)) {
                    refresh(each.id(), List.of());
                    copied |= copy(each.id());
                    progress.run();
                }
            }
        }
    }

    private boolean needsAdmin(DefinitionVersions difference) {
        return difference.safeToCopy() == null || rejectedCopies.contains(difference.id());
    }

    /**
     * Tries to copy the newest version of a definition to the outdated shards. Returns true if the definition has
     * changed, by this copy or a concurrent write. Returns false if copying is not allowed now, or was rejected. All
     * shards must be available, because an unread shard could have a newer version.
     */
    private boolean copy(Definition.Id id) throws IOException {
        copying.lock();
        try {
            DefinitionVersions difference = differences.get(id);
            if (difference == null
                    || needsAdmin(difference)
                    || !difference.shards().equals(allShards)
                    || outage() != null) {
                return false;
            }
            if (changes.copy(difference)) {
                LOG.info(
                        "the shards get the newest version of a definition: {}",
                        difference.mismatches().get(0).text());
            }
            refresh(id, allShards);
            return true;
        } catch (RefusedException e) {
            LOG.info("{} of {} was not copied: {}", id.name(), id.kind().table(), e.getMessage());
            if (!TRANSIENT_REJECTIONS.contains(e.reason())) {
                rejectedCopies.add(id);
            }
            refresh(id, allShards); // Another member may have repaired the difference first.
            return false;
        } finally {
            copying.unlock();
        }
    }

    /**
     * Commits a schema change in all shards. If the shards differ in a definition that the command names, the command
     * repairs that difference ({@link SchemaChanges#settle}).
     */
    Commit change(List<Operation> command, String author) throws IOException {
        requireCompared(List.of(0));
        Operation leading = command.get(0);
        // Applications repeat their create commands at every startup, so those must work while a shard is down.
        boolean creates = leading instanceof Operation.CreateTable || leading instanceof Operation.CreateIndex;
        if (!creates || outage() == null) {
            requireCompared(allShards);
            List<Definition.Id> ids = command.stream().map(Definition.Id::of).toList();
            TableName table = Definition.tableOf(leading);
            catchUp(each -> ids.contains(each.id()) || (table != null && each.concern(table)), () -> {});
            // The properties in a create command apply only to a new table. They must never overwrite those of a table
            // that a shard already has.
            if (!(leading instanceof Operation.CreateTable) && ids.stream().anyMatch(differences::containsKey)) {
                Commit commit = changes.settle(command, author);
                for (Definition.Id id : ids) {
                    refresh(id, allShards);
                }
                return commit;
            }
        }
        return changes.change(command, author);
    }

    // ---- Rejecting writes and erasures

    /** Returns whether all shards have been compared and no difference remains. */
    boolean isSettled() {
        return compared.size() == allShards.size() && differences.isEmpty();
    }

    /**
     * Returns whether a batch is already known to be writable, so that the caller can skip the blocking
     * {@link #requireWritable}.
     */
    boolean allows(PartitionedBatch batch) {
        return isSettled() || (compared.containsAll(batch.shards()) && outdatedTable(batch) == null);
    }

    /**
     * Checks that each shard of a batch has current definitions for the tables that the batch writes there. Compares
     * and repairs the shards first if necessary.
     *
     * @throws NotServedException if such a definition may be out of date
     */
    void requireWritable(PartitionedBatch batch) throws IOException {
        if (allows(batch)) {
            return;
        }
        requireCompared(batch.shards());
        Set<TableName> tables = new HashSet<>();
        batch.shards().forEach(shard -> tables.addAll(batch.writtenTables(shard)));
        if (outdatedTable(batch) != null) {
            catchUp(each -> tables.stream().anyMatch(table -> governs(each, table)), () -> {});
        }
        TableName table = outdatedTable(batch);
        if (table != null) {
            throw refusal("written", table);
        }
    }

    private @Nullable TableName outdatedTable(PartitionedBatch batch) {
        for (int shard : batch.shards()) {
            for (TableName table : batch.writtenTables(shard)) {
                if (differences.values().stream().anyMatch(each -> governs(each, table) && !each.isUpToDate(shard))) {
                    return table;
                }
            }
        }
        return null;
    }

    private boolean governs(DefinitionVersions difference, TableName table) {
        return difference.id().isImplicitTables()
                ? !table.equals(TableName.DEFAULT)
                        && !firstShard.get().shard().table(table).declared()
                : difference.concern(table);
    }

    /**
     * Checks that no other shard may protect a table's values by a legal hold or retention period. Call this method
     * before erasing a value of the table in a shard.
     *
     * <p>Shard 0 commits every hold and retention rule, so comparing the shard with shard 0 normally suffices. All
     * shards are compared if shard 0 has lost blocks and no administrator has reviewed the holds since.
     *
     * @throws NotServedException if another shard may protect the value
     */
    public void requireErasable(TableName table, int shard) throws IOException {
        requireCompared(List.of(shard));
        try {
            if (!firstShard.get().retention().waitsFor().isEmpty()) {
                requireCompared(allShards);
            }
        } catch (IOException e) {
            throw new NotServedException(
                    "nothing was erased, because shard 0 may have lost a hold, and this member has not seen all shards"
                            + " since its start. Ask another member, or try again when all shards are available: "
                            + e.getMessage());
        }
        catchUp(each -> each.concern(table), () -> {});
        if (differences.values().stream().anyMatch(each -> each.concern(table))) {
            throw refusal("erased", table);
        }
    }

    /**
     * Creates the exception for a table whose definitions differ. The message names no legal hold, because the writer
     * may not be allowed to see holds.
     */
    private static NotServedException refusal(String verb, TableName table) {
        return new NotServedException(
                "nothing was " + verb + ", because the shards differ in the definitions of table '" + table
                        + "'. 'blockdb-cli verify' names the difference, and the command that settles it");
    }

    /** Returns why erasure by age must pause, or null if it may run. */
    @Nullable
    String erasurePause() {
        String outage = outage();
        if (outage != null) {
            return outage + ", so no hold can be placed. Start its members: see 'cluster status'";
        }
        if (compared.size() < allShards.size()) {
            return "the definitions of the shards were not compared yet";
        }
        return differences.isEmpty() ? null : "the shards differ in their definitions: see 'blockdb-cli verify'";
    }

    /** Returns a message naming the first shard without a quorum, or null if all shards are available. */
    @Nullable
    String outage() {
        return allShards.stream()
                .filter(shard -> !available.test(shard))
                .findFirst()
                .map(shard -> "shard " + shard + " has no majority")
                .orElse(null);
    }

    /**
     * Returns a warning about the mismatches of table policy, which cannot be repaired, or an empty string if there are
     * none.
     */
    public String warning() {
        return policyMismatches.values().stream()
                .map(each -> each.text() + ". " + each.advice())
                .collect(Collectors.joining("; "));
    }

    /**
     * Describes one remaining difference and how it will be repaired, or returns null if there is none. Prefers a
     * difference that needs an administrator.
     */
    @Nullable
    String problem() {
        List<DefinitionVersions> open = List.copyOf(differences.values());
        if (open.isEmpty()) {
            return null;
        }
        DefinitionVersions shown =
                open.stream().filter(this::needsAdmin).findFirst().orElse(open.get(0));
        DefinitionMismatch mismatch = shown.mismatches().get(0);
        return mismatch.text() + ". "
                + (needsAdmin(shown)
                        ? mismatch.advice()
                        : "The cluster settles that by itself while all shards are available")
                + (open.size() > 1 ? ". 'blockdb-cli verify' lists " + (open.size() - 1) + " more" : "");
    }
}
