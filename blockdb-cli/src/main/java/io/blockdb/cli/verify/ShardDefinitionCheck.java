package io.blockdb.cli.verify;

import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Footprint;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.Snapshot;
import io.blockdb.db.VerifyReport;
import io.blockdb.service.Definition;
import io.blockdb.service.DefinitionMismatch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Checks that all shards in a directory agree on their definitions, such as tables, constraints and indexes. The
 * replicas may end at different points in time, so a difference that lag can explain is not reported as corruption.
 */
final class ShardDefinitionCheck {
    private ShardDefinitionCheck() {}

    static VerifyReport addTo(VerifyReport report, ShardDirectories shards) throws IOException {
        List<DefinitionMismatch> found = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        List<Integer> held = shards.held();
        try (BlockDb first = shards.open(0)) {
            for (int shard : held.subList(1, held.size())) {
                try (BlockDb other = shards.open(shard)) {
                    if (other.shard().layout() != null) { // A replica being copied may still be empty.
                        compare(first, shard, other, found, notes);
                    }
                }
            }
        } catch (IndexBehindException e) {
            notes.add("the definitions of the shards were not compared: " + e.getMessage());
        }
        return DefinitionMismatch.addTo(report, found, notes);
    }

    private static void compare(
            BlockDb first, int shard, BlockDb other, List<DefinitionMismatch> found, List<String> notes)
            throws IOException {
        List<DefinitionMismatch> doubtful = new ArrayList<>();
        for (Definition.Kind kind : Definition.Kind.values()) {
            for (DefinitionMismatch each : DefinitionMismatch.between(
                    Definition.all(kind, first.snapshot()), shard, Definition.all(kind, other.snapshot()))) {
                Definition.Id id = each.first().id();
                if (!isBeingCommitted(id, first) && !isBeingCommitted(id, other)) {
                    (mayBeAhead(id, first, other) || mayBeAhead(id, other, first) ? doubtful : found).add(each);
                }
            }
        }
        if (!doubtful.isEmpty()) {
            notes.add(doubtful.get(0).text() + ". One of the two replicas may only lag; verify with --url to know");
        }
    }

    private static boolean isBeingCommitted(Definition.Id id, BlockDb ledger) throws IOException {
        Footprint read = new Footprint().addRead(id.kind().table(), id.key());
        return ledger.shard().open(ledger.snapshot()).stream().anyMatch(part -> read.conflictsWith(part.keys()));
    }

    /**
     * Returns whether lag in {@code other} may explain a difference: the latest change of a definition in
     * {@code ledger} depends on an entry that {@code other} does not have yet.
     */
    private static boolean mayBeAhead(Definition.Id id, BlockDb ledger, BlockDb other) throws IOException {
        long sequence = ledger.snapshot().newestSequence(id.kind().table(), id.key());
        if (sequence < 0) {
            return false;
        }
        // Without a transaction, no dependency is known. But for the setting of state proofs, the newest entry may be a
        // later Merkle root of the table, which hides the transaction that changed the setting.
        if (ledger.shard().transactionOf(sequence) == null) {
            return id.kind() == Definition.Kind.PROVED;
        }
        Snapshot changed = ledger.snapshotAtSequence(sequence + 1);
        return ledger.shard().dependencies(sequence, changed).stream()
                .anyMatch(need -> Objects.equals(need.ledger(), other.engine().ledgerId())
                        && need.sequence() >= other.snapshot().sequence());
    }
}
