package io.blockdb.db.index;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.memtable.Memtable;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The memtables and SSTables that make up the index at one point in time, like RocksDB's SuperVersion. It is replaced
 * as a whole and never changed, so readers need no lock.
 *
 * @param active the memtable that receives new entries
 * @param frozen the immutable memtables that wait to be flushed, newest first
 * @param tables the current version of the SSTables
 * @param expiries the expiry index, which covers at least the entries of the memtables
 */
public record IndexState(Memtable active, List<FrozenMemtable> frozen, LiveSstables tables, ExpiryIndex expiries) {
    /** Creates a state with an empty active memtable and no frozen ones. */
    IndexState(LiveSstables tables) {
        this(new Memtable(), List.of(), tables, new ExpiryIndex());
    }

    /**
     * An immutable memtable that waits to be flushed.
     *
     * @param reached the ledger point after the last block that the memtable covers
     */
    public record FrozenMemtable(Memtable memtable, LedgerPoint reached) {}

    /**
     * Returns spans of sequences that include every entry of a table that expires between two times (inclusive, in
     * microseconds since the epoch). The spans may overlap. Returns null if the SSTables have no expiry index yet.
     */
    public @Nullable List<ExpiryIndex.Span> expiring(TableName table, long fromTime, long toTime) {
        ExpiryIndex stored = tables.version().expiries();
        return stored == null
                ? null
                : Stream.of(stored, expiries)
                        .flatMap(part -> part.spans(table, fromTime, toTime).stream())
                        .toList();
    }

    /** Returns the frozen memtable that is flushed next, or null if there is none. */
    @Nullable
    FrozenMemtable oldest() {
        return frozen.isEmpty() ? null : frozen.get(frozen.size() - 1);
    }
}
