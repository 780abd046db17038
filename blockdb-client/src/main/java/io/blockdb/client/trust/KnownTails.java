package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.proof.evidence.ProvedTail;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches the newest verified tail of each table in each ledger: the table's entries since its latest state root. A
 * proved get sends the tail's block range, so that the server returns only later entries.
 *
 * <p>Threading: thread-safe.
 */
final class KnownTails {
    private static final int TAILS_MAX = 64;

    private final Map<TableInLedger, ProvedTail> tails = new ConcurrentHashMap<>();

    private record TableInLedger(LedgerId ledger, TableName table) {}

    @Nullable
    ProvedTail of(LedgerId ledger, TableName table) {
        return tails.get(new TableInLedger(ledger, table));
    }

    void keep(LedgerId ledger, TableName table, ProvedTail tail) {
        if (tails.size() > TAILS_MAX) {
            tails.clear();
        }
        tails.merge(
                new TableInLedger(ledger, table),
                tail,
                (kept, next) -> kept.count().treeSize() > next.count().treeSize() ? kept : next);
    }

    void forget(LedgerId ledger, TableName table) {
        tails.remove(new TableInLedger(ledger, table));
    }
}
