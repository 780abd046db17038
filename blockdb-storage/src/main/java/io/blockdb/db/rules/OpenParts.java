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
 * Finds the parts that are open after a block. They follow from the ledger alone: the newest head in {@code _parts}
 * names the oldest part that may be open, and {@code _tx} says which have ended. The answers for the newest blocks are
 * kept.
 *
 * <p>Threading: any thread; only the committer calls {@link #remember}.
 */
public final class OpenParts {
    private final LsmIndex index;
    private final Ledger ledger;
    private volatile CachedParts newest = new CachedParts(0, List.of());

    /** Readers ask for this one between the append of a block and its publication. */
    private volatile CachedParts previous = newest;

    private record CachedParts(long entries, List<OpenPart> parts) {}

    public OpenParts(LsmIndex index, Ledger ledger) {
        this.index = index;
        this.ledger = ledger;
    }

    /** Keeps the parts that are open after a block that was appended. */
    public void remember(long entries, List<OpenPart> parts) {
        previous = newest;
        newest = new CachedParts(entries, parts);
    }

    /**
     * The open parts, in the order of the ledger.
     *
     * @param entries the number of entries up to the end of a batch
     */
    public List<OpenPart> at(long entries) throws IOException {
        CachedParts known = newest;
        if (known.entries != entries) {
            known = previous;
        }
        if (known.entries != entries) {
            known = new CachedParts(entries, read(entries));
            previous = known;
        }
        return known.parts;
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

    /** The part that the entry with a sequence has opened, also if it has ended. */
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
