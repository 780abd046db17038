package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.db.OpenPart;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Finds the <i>open parts</i> after a block: the parts of cross-shard transactions that are prepared in this ledger but
 * not yet resolved. They are derived from the ledger alone. The newest head entry in {@code _parts} names the oldest
 * part that may still be open, and {@code _tx} records which transactions have ended. Two recent results are cached.
 *
 * <p>Threading: thread-safe, but only the thread that holds the commit lock may call {@link #remember}.
 */
public final class OpenParts {
    private final LsmIndex index;
    private final Ledger ledger;
    private volatile CachedParts newest = new CachedParts(0, List.of());

    /**
     * The second cached result, usually for the block before the newest. Readers need it while the newest block is
     * appended but not yet visible.
     */
    private volatile CachedParts previous = newest;

    private record CachedParts(long entries, List<OpenPart> parts) {}

    public OpenParts(LsmIndex index, Ledger ledger) {
        this.index = index;
        this.ledger = ledger;
    }

    /**
     * Caches the parts of cross-shard transactions that are prepared but unresolved after the block that was just
     * appended.
     *
     * @param entries the number of ledger entries up to the end of that block
     */
    public void remember(long entries, List<OpenPart> parts) {
        previous = newest;
        newest = new CachedParts(entries, parts);
    }

    /**
     * Returns the parts of cross-shard transactions that are prepared but unresolved at a point in the ledger, in
     * ledger order.
     *
     * @param entries the number of ledger entries up to that point, which must be the end of a batch
     */
    public List<OpenPart> at(long entries) throws IOException {
        CachedParts cached = newest;
        if (cached.entries != entries) {
            cached = previous;
        }
        if (cached.entries != entries) {
            cached = new CachedParts(entries, read(entries));
            previous = cached;
        }
        return cached.parts;
    }

    private List<OpenPart> read(long entries) throws IOException {
        Deque<OpenPart> open = new ArrayDeque<>();
        try (EntryCursor cursor = index.cursor(SystemTables.PARTS)) {
            long oldest = 0;
            long before = entries;
            while (cursor.seekBefore(PartsTable.key(before), Long.MAX_VALUE) && cursor.sequence() >= oldest) {
                OpenPart part = prepared(cursor.sequence());
                if (index.get(SystemTables.TRANSACTIONS, TransactionsTable.key(part.transaction()), entries - 1)
                        == null) {
                    open.addFirst(part);
                }
                oldest = Math.max(oldest, part.oldestOpen());
                before = part.sequence() - part.entries();
            }
        }
        return List.copyOf(open);
    }

    /**
     * Returns this shard's part of a cross-shard transaction, even if the transaction has since ended.
     *
     * @param sequence the sequence of the part's head, which is its last entry in {@code _parts}
     */
    public OpenPart prepared(long sequence) throws IOException {
        byte[] key = PartsTable.key(sequence);
        IndexHit hit = index.get(SystemTables.PARTS, key, Long.MAX_VALUE);
        if (hit == null) {
            throw new CorruptionException(
                    SystemTables.PARTS.toString(), 0, 0, "no part was prepared at sequence " + sequence);
        }
        return PartsTable.parseHead(index.decode(SystemTables.PARTS, key, hit).read(ledger), sequence);
    }
}
