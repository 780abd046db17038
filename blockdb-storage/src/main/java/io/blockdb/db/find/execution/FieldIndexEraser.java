package io.blockdb.db.find.execution;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.erasure.overwrite.ErasureQueue.Pause;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Removes one round of erased values from the secondary indexes. It first reads each value, and marks the SSTables that
 * contain its index keys. Then it rewrites each marked file once. It holds only one value in memory at a time, and
 * leaves the indexes of other tables alone.
 *
 * <p>Threading: confined to the maintenance thread.
 */
final class FieldIndexEraser {
    private final Repair repair;
    private final Collection<DeclaredIndex> all;
    private final Map<TableName, List<DeclaredIndex>> byTable = new HashMap<>();
    private final Map<DeclaredIndex, IndexKeys> keys = new HashMap<>();
    private final Set<DeclaredIndex> affected = new LinkedHashSet<>();
    private final LastBlockCache blocks;

    /** Replaces a secondary index if a failure shows that its files are corrupt. */
    @FunctionalInterface
    interface Repair {
        void run(DeclaredIndex index, Exception failure) throws IOException;
    }

    FieldIndexEraser(Repair repair, Collection<DeclaredIndex> all, Ledger ledger) {
        this.repair = repair;
        this.all = all;
        this.blocks = new LastBlockCache(ledger);
        for (DeclaredIndex each : all) {
            byTable.computeIfAbsent(each.table(), table -> new ArrayList<>()).add(each);
        }
    }

    /**
     * Removes the values with the given sequences from all secondary indexes. When this returns, no index file contains
     * data from them.
     *
     * @param pause called after each value and each rewritten file
     */
    void erase(long[] sequences, Pause pause) throws IOException {
        if (all.isEmpty()) {
            return;
        }
        for (long sequence : sequences) {
            mark(sequence);
            pause.run();
        }
        for (DeclaredIndex each : affected) {
            while (rewriteNext(each)) {
                pause.run();
            }
        }
    }

    private void mark(long sequence) throws IOException {
        Collection<DeclaredIndex> indexes = all;
        EntryLeaf leaf = null;
        byte[] value = null;
        try {
            LedgerBlock block = blocks.of(sequence);
            int number = (int) (sequence - block.header().firstSequence());
            leaf = block.leaf(number);
            indexes = byTable.getOrDefault(leaf.table(), List.of());
            if (indexes.isEmpty() || leaf.kind() != EntryLeaf.KIND_PUT) {
                return;
            }
            StoredValue stored = blocks.value(block, number);
            if (stored.isErased()) {
                return; // The value is already overwritten, which happens only after its removal from the indexes.
            }
            value = stored.value();
        } catch (CorruptionException unreadable) {
            // A crash has left the value half overwritten, or it is corrupt. Its index keys are unknown, so mark by
            // sequence alone.
        }
        for (DeclaredIndex each : indexes) {
            mark(
                    each,
                    sequence,
                    leaf == null || value == null
                            ? null
                            : keys.computeIfAbsent(each, DeclaredIndex::keys).of(leaf.key(), sequence, value));
        }
    }

    private void mark(DeclaredIndex index, long sequence, @Nullable List<IndexKeys.Pair> pairs) throws IOException {
        if (pairs != null && pairs.isEmpty()) {
            return;
        }
        affected.add(index);
        try {
            index.index().markErased(sequence, pairs);
        } catch (IOException e) {
            repair.run(index, e);
            throw e;
        }
    }

    private boolean rewriteNext(DeclaredIndex index) throws IOException {
        try {
            return index.index().rewriteNextMarked();
        } catch (IOException e) {
            repair.run(index, e);
            throw e;
        }
    }
}
