package io.blockdb.db.find.execution;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.rules.UniqueIndexes;
import io.blockdb.db.rules.UniqueIndexes.Claimant;
import io.blockdb.db.rules.UniqueIndexes.UniqueIndex;
import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives batch validation access to a database's unique indexes. Each look-up first catches the index up with all
 * applied blocks, so its result does not depend on the progress of the background task.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
public final class UniqueLookup implements UniqueIndexes {
    private final LedgerState state;
    private final FieldIndexes indexes;
    private Map<TableName, List<UniqueIndex>> byTable = Map.of();

    /**
     * The ledger's entry count up to which {@link #byTable} reflects the definitions in {@code _indexes}; -1 before the
     * first read.
     */
    private long definitionsReadUpTo = -1;

    public UniqueLookup(LedgerState state, FieldIndexes indexes) {
        this.indexes = indexes;
        this.state = state;
    }

    private long applied() {
        LedgerPoint head = state.head();
        return head == null ? 0 : head.entries();
    }

    @Override
    public List<UniqueIndex> of(TableName table) throws IOException {
        if (state.index().newestDeclaration() >= definitionsReadUpTo) {
            Map<TableName, List<UniqueIndex>> found = new HashMap<>();
            FieldIndexes.declarations(state, applied()).forEach((sequence, entry) -> {
                if (entry.unique()) {
                    found.computeIfAbsent(entry.table(), unused -> new ArrayList<>())
                            .add(new UniqueIndex(entry, sequence));
                }
            });
            byTable = found;
            definitionsReadUpTo = applied();
        }
        return byTable.getOrDefault(table, List.of());
    }

    @Override
    public @Nullable Claimant newest(UniqueIndex unique, byte[] claim, long before) throws IOException {
        boolean repaired = false;
        for (; ; ) {
            state.checkWritable(); // Throws once closed, so close() need not wait for a rebuild.
            DeclaredIndex index =
                    Objects.requireNonNull(indexes.declared(applied()).get(unique.sequence()));
            if (index.index().reached().entries() < applied()) {
                boolean unused = indexes.updater().add(index, applied(), FieldIndexUpdater.PATIENT);
                continue;
            }
            try {
                return index.claimant(claim, before);
            } catch (IOException e) {
                if (!index.isClosed()) {
                    if (repaired || !indexes.repair(index, e)) {
                        throw e;
                    }
                    repaired = true;
                }
            }
        }
    }
}
