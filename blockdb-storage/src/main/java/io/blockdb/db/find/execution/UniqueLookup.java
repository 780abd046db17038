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
 * Answers the rules from the unique indexes of an engine. An index first gets every block that it lacks, so the answer
 * does not depend on how far the background work has come.
 *
 * <p>Threading: the committer only.
 */
public final class UniqueLookup implements UniqueIndexes {
    private final LedgerState state;
    private final FieldIndexes indexes;
    private Map<TableName, List<UniqueIndex>> byTable = Map.of();

    /** The entries of {@code _indexes} below this sequence are in {@link #byTable}. */
    private long known = -1;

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
        if (state.index().newestDeclaration() >= known) {
            Map<TableName, List<UniqueIndex>> found = new HashMap<>();
            FieldIndexes.declarations(state, applied()).forEach((sequence, entry) -> {
                if (entry.unique()) {
                    found.computeIfAbsent(entry.table(), unused -> new ArrayList<>())
                            .add(new UniqueIndex(entry, sequence));
                }
            });
            byTable = found;
            known = applied();
        }
        return byTable.getOrDefault(table, List.of());
    }

    @Override
    public @Nullable Claimant newest(UniqueIndex unique, byte[] claim, long before) throws IOException {
        boolean repaired = false;
        for (; ; ) {
            state.checkWritable(); // Closing the database does not wait for a whole rebuild.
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
