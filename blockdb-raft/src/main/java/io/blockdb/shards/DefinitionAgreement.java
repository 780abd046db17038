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
 * What one member knows about whether all shards have the same definitions, and what it refuses until they do.
 *
 * <p>Definitions differ only after a shard has lost blocks, and a cluster takes such a shard only while it is formed.
 * So a member compares each shard once after its start. From then on it reads only the definitions that differed.
 * Nothing is stored: a shard that was not compared yet takes no writes, and nothing is erased by age.
 *
 * <p>Threading: any thread. Methods that throw {@link IOException} may block.
 */
public final class DefinitionAgreement {
    private static final Logger LOG = LoggerFactory.getLogger(DefinitionAgreement.class);

    /** After these refusals, the same copy may succeed later. */
    private static final Set<Reason> TEMPORARY_REFUSALS =
            Set.of(Reason.LOCKED, Reason.TRANSACTION_ENDED, Reason.OLDER_MEMBER);

    private final List<Integer> allShards;
    private final ShardRouter router;
    private final DefinitionReader reader;
    private final SchemaChanges changes;
    private final Supplier<BlockDb> firstShard;
    private final IntPredicate available;
    private final Lock comparing = new ReentrantLock();
    private final Lock copying = new ReentrantLock(true);

    /** A shard is added after its differences, so read this set before them. */
    private final Set<Integer> compared = ConcurrentHashMap.newKeySet();

    private final Map<Definition.Id, DefinitionVersions> differences = new ConcurrentSkipListMap<>();

    /** The copies that a ledger has refused since any difference last changed. Each attempt leaves entries. */
    private final Set<Definition.Id> refusedCopies = ConcurrentHashMap.newKeySet();

    /** For each table whose policy differs, the first mismatch that was found. */
    private final Map<Definition.Id, DefinitionMismatch> policyMismatches = new ConcurrentSkipListMap<>();

    /**
     * @param firstShard this member's replica of shard 0. It may lag, but must have served since the start
     * @param available whether a shard had a majority a moment ago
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
     * Compares the available shards that were not compared yet.
     *
     * @throws IOException if one has failed. The others are compared nevertheless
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

    /** Compares some shards, and all others that are available. Returns the failures by shard. */
    private Map<Integer, IOException> compare(Collection<Integer> needed) throws IOException {
        List<Integer> shards = reachable(needed);
        Map<Integer, IOException> failures = new TreeMap<>();
        for (int shard : needed) {
            if (!compared.contains(shard)) {
                // Wait for a shard that is away without the lock.
                ShardReader.Head unused = router.read(shard, source -> source.head(ShardReader.NOW, Long.MAX_VALUE));
            }
        }
        comparing.lock();
        try {
            // Two shards may agree, and both lack what a third one has. So none counts before all are read.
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

    /** Records what differs in a shard. Returns the mismatches that nothing can settle, which are in nobody's way. */
    private List<DefinitionMismatch> compareWithFirst(int shard) throws IOException {
        List<DefinitionMismatch> permanent = new ArrayList<>();
        for (Definition.Kind kind : Definition.Kind.values()) {
            // This needs no majority of shard 0. The replica may lag, so each mismatch is read again.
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
     * Reads a definition again. A difference ends only if all shards that were compared, or had a part in it, answer.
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
            // A table that a shard has just got may have stayed write-once there.
            now.permanentMismatches().forEach(each -> policyMismatches.putIfAbsent(id, each));
        } else {
            differences.put(id, now);
        }
        if (known != null && !known.areUnchangedIn(now)) {
            refusedCopies.clear();
        }
    }

    /** Compares all shards again, and adds what differs to the report of a verification. */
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

    /** Learns what other members have settled. */
    void refreshAll(Runnable progress) throws IOException {
        for (Definition.Id id : differences.keySet()) {
            refresh(id, List.of());
            progress.run();
        }
    }

    // ---- Settling

    /**
     * Reads some differences again, and copies the newest versions to the shards that may get them without an admin.
     */
    void catchUp(Predicate<DefinitionVersions> which, Runnable progress) throws IOException {
        // One copy can make another possible: a table stays erasable until its erase_after is off.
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
        return difference.safeToCopy() == null || refusedCopies.contains(difference.id());
    }

    /**
     * Returns whether the definition has changed. A shard that was not read may have a newer version, so all must take
     * part.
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
            if (!TEMPORARY_REFUSALS.contains(e.reason())) {
                refusedCopies.add(id);
            }
            refresh(id, allShards); // Another member may have been quicker.
            return false;
        } finally {
            copying.unlock();
        }
    }

    /** As {@link SchemaChanges#change}. If the shards differ in what the command names, it settles that. */
    Commit change(List<Operation> command, String author) throws IOException {
        requireCompared(List.of(0));
        Operation leading = command.get(0);
        // Programs repeat their creates at every start, so these must work while a shard is away.
        boolean creates = leading instanceof Operation.CreateTable || leading instanceof Operation.CreateIndex;
        if (!creates || outage() == null) {
            requireCompared(allShards);
            List<Definition.Id> ids = command.stream().map(Definition.Id::of).toList();
            TableName table = Definition.tableOf(leading);
            catchUp(each -> ids.contains(each.id()) || (table != null && each.concern(table)), () -> {});
            // The properties of a create are meant for a new table, and never replace those that a shard has.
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

    // ---- Refusing

    /** Whether all shards are known to agree. */
    boolean isSettled() {
        return compared.size() == allShards.size() && differences.isEmpty();
    }

    /** Whether a batch can be written without {@link #requireWritable}. */
    boolean allows(PartitionedBatch batch) {
        return isSettled() || (compared.containsAll(batch.shards()) && outdatedTable(batch) == null);
    }

    /** @throws NotServedException if a batch writes to a table whose definitions may be out of date in that shard */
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
     * Must return before a value of a table is erased in a shard. Shard 0 decides every hold and period. So a third
     * shard can know more only if shard 0 has lost blocks, and no admin has checked the holds since.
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

    /** It names no hold, because a writer may not know of them. */
    private static NotServedException refusal(String verb, TableName table) {
        return new NotServedException(
                "nothing was " + verb + ", because the shards differ in the definitions of table '" + table
                        + "'. 'blockdb-cli verify' names the difference, and the command that settles it");
    }

    /** Why the background erasure must wait, or null. */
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

    /** Names a shard that is not available; null if all are. */
    @Nullable
    String outage() {
        return allShards.stream()
                .filter(shard -> !available.test(shard))
                .findFirst()
                .map(shard -> "shard " + shard + " has no majority")
                .orElse(null);
    }

    /** Names the differences that nothing can settle; empty if there are none. */
    public String warning() {
        return policyMismatches.values().stream()
                .map(each -> each.text() + ". " + each.advice())
                .collect(Collectors.joining("; "));
    }

    /** Names a difference and what happens to it; null if there is none. One that needs an admin comes first. */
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
