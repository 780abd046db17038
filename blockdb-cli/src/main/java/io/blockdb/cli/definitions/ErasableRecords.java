package io.blockdb.cli.definitions;

import io.blockdb.cli.backend.Database;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.Entry;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Determines which records can be erased: those that were written while their table was erasable.
 *
 * <p>Threading: not thread-safe.
 */
public final class ErasableRecords {
    private final List<StoreSnapshot> ledgers;

    public ErasableRecords(Database db) throws IOException {
        this.ledgers = db.eachLedger();
    }

    /**
     * Returns a predicate that tests whether an entry of the given table is erasable. Returns null if the table's
     * current setting applies to all its entries.
     */
    public @Nullable Predicate<Entry> of(TableInfo table) throws IOException {
        if (!table.declared()) {
            return null;
        }
        // Each shard records the same changes to a table's definition, but under its own sequence numbers.
        List<NavigableMap<Long, Boolean>> changes = new ArrayList<>();
        for (StoreSnapshot ledger : ledgers) {
            NavigableMap<Long, Boolean> erasable = new TreeMap<>();
            if (table.policy() == TablePolicy.WRITE_ONCE) {
                erasable.put(-1L, false); // Entries from before 'table create' are not erasable.
            }
            for (SystemEntry change :
                    SystemEntry.history(ledger, SystemEntry.TABLES, table.name().toString())) {
                erasable.put(change.sequence(), change.fields().isTrue("erasable"));
            }
            if (changes.isEmpty() && !erasable.containsValue(!table.erasable())) {
                return null;
            }
            changes.add(erasable);
        }
        return entry -> {
            Revision revision = entry.revision();
            int shard = ShardLayout.shardOf(table.name(), revision.key(), changes.size());
            return Objects.requireNonNull(
                            changes.get(shard).floorEntry(revision.sequence()),
                            "a versioned table is created before its first entry")
                    .getValue();
        };
    }
}
