package io.blockdb.db.state;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.ErasedException;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.Timings;
import io.blockdb.db.WithheldException;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.db.rules.TablesTable;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.memtable.Memtable;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the database, defined by an entry count and by the time at which expiry is evaluated. These two numbers
 * suffice because the ledger keeps all entries, so a view pins no resources.
 *
 * <p>Threading: immutable and thread-safe.
 */
public final class ReadView {
    private final LedgerState state;
    /** The first sequence that is not visible. */
    private final long entries;
    /** Entries that have expired at this time are not visible; in microseconds since the Unix epoch. */
    private final long timeMicros;

    /** The corruption that hides later entries which this view should include, or null if the view is complete. */
    private final @Nullable CorruptionException corruption;

    /**
     * Called with the length of each value before it is read from the ledger, so that the caller can reserve memory.
     */
    private final IntConsumer valueLengthListener;

    /** Supplies the authors and timestamps of revisions. Null in views for the engine's internal reads. */
    private final @Nullable BlockInfoCache blocks;

    public ReadView(LedgerState state, long entries, long timeMicros, @Nullable CorruptionException corruption) {
        this(state, entries, timeMicros, corruption, length -> {}, null);
    }

    private ReadView(
            LedgerState state,
            long entries,
            long timeMicros,
            @Nullable CorruptionException corruption,
            IntConsumer valueLengthListener,
            @Nullable BlockInfoCache blocks) {
        this.blocks = blocks;
        this.valueLengthListener = valueLengthListener;
        this.state = state;
        this.entries = entries;
        this.timeMicros = timeMicros;
        this.corruption = corruption;
    }

    /** Throws if this view may lack entries because the ledger is corrupt. */
    public void checkComplete() throws CorruptionException {
        CorruptionException found = corruption;
        if (found != null) {
            throw LedgerState.unreadable(found);
        }
    }

    /**
     * Returns whether an entry that this view finds in the table is certainly the newest for its key. That is always so
     * if the ledger is intact. A corrupt ledger may hide newer entries, so it is then true only for write-once tables,
     * whose keys have one entry.
     */
    private boolean isFinal(TableName table) {
        return corruption == null || state.catalog().of(table).policy() == TablePolicy.WRITE_ONCE;
    }

    public long entries() {
        return entries;
    }

    public LedgerState state() {
        return state;
    }

    public long timeMicros() {
        return timeMicros;
    }

    /** Returns a copy of this view in which expired entries are visible. */
    public ReadView withExpired() {
        return at(entries, 0);
    }

    /**
     * Returns a copy of this view that contains the first {@code visible} entries, and evaluates expiry at
     * {@code micros} since the epoch.
     */
    public ReadView at(long visible, long micros) {
        return new ReadView(state, visible, micros, corruption, valueLengthListener, blocks);
    }

    /**
     * Returns a copy of this view that passes the length of each value to a listener before reading it from the ledger.
     */
    public ReadView announcing(IntConsumer listener) {
        return new ReadView(state, entries, timeMicros, corruption, listener, blocks);
    }

    /** Returns a copy of this view whose revisions look up their authors and timestamps in the given cache. */
    ReadView with(BlockInfoCache cache) {
        return new ReadView(state, entries, timeMicros, corruption, valueLengthListener, cache);
    }

    @Nullable
    BlockInfoCache blocks() {
        return blocks;
    }

    /**
     * Returns whether secondary indexes may be used with this view: it has entries, and lacks none through corruption.
     */
    public boolean canUseIndexes() {
        return corruption == null && entries > 0;
    }

    /** Returns all user tables that were created or have entries, plus {@code default}, sorted by name. */
    public List<TableInfo> tables() throws IOException {
        TreeMap<TableName, TableInfo> tables = new TreeMap<>();
        try (KeyCursor cursor = cursor(SystemTables.TABLES, KeyRange.all())) {
            while (cursor.next()) {
                TableInfo info = TablesTable.parse(cursor.key(), cursor.value());
                tables.put(info.name(), info);
            }
        }
        tables.putIfAbsent(TableName.DEFAULT, TableCatalog.undeclared(TableName.DEFAULT));
        for (TableName name : state.index().tables()) {
            if (!name.isSystem() && !tables.containsKey(name) && hasKeys(name)) {
                tables.put(name, TableCatalog.undeclared(name));
            }
        }
        return List.copyOf(tables.values());
    }

    private boolean hasKeys(TableName table) throws IOException {
        try (KeyCursor cursor = cursor(table, KeyRange.all())) {
            return cursor.next();
        }
    }

    private static void checkNotWithheld(TableName table) {
        if (table.isWithheld()) {
            throw new WithheldException(table);
        }
    }

    /**
     * Returns the value of a key, or null if the key is absent, deleted or expired.
     *
     * @throws WithheldException if the table's values are secret, as those of {@code _credentials} are
     */
    public byte @Nullable [] get(TableName table, byte[] key) throws IOException {
        checkNotWithheld(table);
        Timings timings = state.timings();
        long begin = timings.now();
        IndexHit hit = newest(table, key);
        if (hit == null) {
            return null;
        }
        IndexValue value = decode(table, key, hit);
        if (value.hides(timeMicros)) {
            return null;
        }
        ValueLocation location = value.place();
        byte[] bytes = location == null ? value.inlineValue() : ledgerValue(location, value, hit.sequence());
        timings.record(Timings.Stage.READ, begin);
        return bytes;
    }

    public static void checkKey(byte[] key) {
        if (key.length == 0 || key.length > EntryLeaf.KEY_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "key must have 1 to " + EntryLeaf.KEY_LENGTH_MAX + " bytes, has " + key.length);
        }
    }

    /**
     * Returns the sequence of a key's newest entry in this view, even if it is a delete or has expired; -1 if there is
     * none.
     */
    public long newestSequence(TableName table, byte[] key) throws IOException {
        IndexHit hit = newest(table, key);
        return hit == null ? -1 : hit.sequence();
    }

    /** Returns a key's newest entry in this view, even if it is a delete or has expired; null if there is none. */
    public @Nullable IndexHit newest(TableName table, byte[] key) throws IOException {
        checkKey(key);
        state.index().checkReadable();
        IndexHit hit = entries == 0 ? null : state.index().get(table, key, entries - 1);
        if (hit == null || !isFinal(table)) {
            checkComplete();
        }
        return hit;
    }

    /** Decodes the value of a hit that {@link #newest} has returned for a key. */
    public IndexValue decode(TableName table, byte[] key, IndexHit hit) throws IOException {
        return state.index().decode(table, key, hit);
    }

    /** Returns the newest revision of a key, or null if the key is absent, deleted or expired. */
    public @Nullable Revision find(TableName table, byte[] key) throws IOException {
        checkNotWithheld(table);
        return findAny(table, key);
    }

    /**
     * Returns the newest revision of a key in {@code _credentials}, or null if there is none. This bypasses the check
     * for secret tables, so the raw value must never be returned to a client.
     */
    public @Nullable Revision credential(byte[] key) throws IOException {
        return findAny(SystemTables.CREDENTIALS, key);
    }

    private @Nullable Revision findAny(TableName table, byte[] key) throws IOException {
        Timings timings = state.timings();
        long begin = timings.now();
        IndexHit hit = newest(table, key);
        if (hit == null) {
            return null;
        }
        IndexValue value = decode(table, key, hit);
        Revision found = value.hides(timeMicros) ? null : revision(table, key, hit.sequence(), value);
        timings.record(Timings.Stage.READ, begin);
        return found;
    }

    /** Returns all revisions of a key, newest first, including deletes and expired entries. */
    public List<Revision> history(TableName table, byte[] key) throws IOException {
        checkNotWithheld(table);
        checkKey(key);
        state.index().checkReadable();
        List<Revision> revisions = new ArrayList<>();
        try (EntryCursor cursor = state.index().cursorAt(table, key)) {
            for (boolean positioned = entries > 0 && cursor.seek(key, entries - 1);
                    positioned;
                    positioned = cursor.next()) {
                if (!isAt(cursor, key)) {
                    break;
                }
                IndexValue value = IndexValue.decode(cursor);
                revisions.add(revision(table, key, cursor.sequence(), value));
            }
        }
        if (revisions.isEmpty() || !isFinal(table)) {
            checkComplete();
        }
        return revisions;
    }

    /**
     * Returns one page of a key's history, oldest revision first, starting at the sequence {@code from} (inclusive).
     * The page ends after {@code countMax} revisions or {@code bytesMax} bytes of values. Only the page is held in
     * memory.
     */
    public HistoryPage history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        return historyPage(table, key, from, false, countMax, bytesMax);
    }

    /**
     * Returns one page of a key's history, newest revision first, starting at the sequence {@code from} (inclusive).
     * The page ends after {@code countMax} revisions or {@code bytesMax} bytes of values.
     */
    public HistoryPage reversedHistory(TableName table, byte[] key, long from, int countMax, long bytesMax)
            throws IOException {
        return historyPage(table, key, from, true, countMax, bytesMax);
    }

    private HistoryPage historyPage(
            TableName table, byte[] key, long from, boolean newestFirst, int countMax, long bytesMax)
            throws IOException {
        checkNotWithheld(table);
        checkKey(key);
        state.index().checkReadable();
        List<Revision> revisions = new ArrayList<>();
        long next = -1;
        try (EntryCursor cursor = state.index().cursorAt(table, key)) {
            // The index orders a key's entries newest first, so an oldest-first page walks it backwards.
            boolean positioned = newestFirst
                    ? entries > 0 && from >= 0 && cursor.seek(key, Math.min(from, entries - 1))
                    : entries > from && cursor.seekBefore(key, Math.max(from, 0) - 1);
            long bytes = 0;
            while (positioned && isAt(cursor, key) && cursor.sequence() < entries) {
                if (revisions.size() == countMax || (bytes >= bytesMax && !revisions.isEmpty())) {
                    next = cursor.sequence();
                    break;
                }
                IndexValue value = IndexValue.decode(cursor);
                Revision revision = revision(table, key, cursor.sequence(), value);
                byte[] found = revision.value();
                bytes += found == null ? 0 : found.length;
                revisions.add(revision);
                positioned = newestFirst ? cursor.next() : cursor.previous();
            }
        }
        if (revisions.isEmpty() || !isFinal(table)) {
            checkComplete();
        }
        return new HistoryPage(revisions, next);
    }

    /**
     * Opens an index cursor over all revisions of a table, including those newer than this view. The caller must close
     * it.
     */
    public EntryCursor revisions(TableName table) throws IOException {
        checkNotWithheld(table);
        state.index().checkReadable();
        checkComplete();
        return state.index().cursor(table);
    }

    /**
     * Passes the key and sequence of each visible revision in a range to an action, including those of deleted and
     * expired keys. Stops when the action returns false.
     */
    public void forEachRevision(TableName table, KeyRange range, BiPredicate<byte[], Long> action) throws IOException {
        byte[] from = range.from();
        try (EntryCursor cursor = revisions(table)) {
            boolean positioned = from == null || from.length == 0 ? cursor.first() : cursor.seek(from, Long.MAX_VALUE);
            for (; positioned; positioned = cursor.next()) {
                int offset = cursor.keyOffset();
                byte[] key = Arrays.copyOfRange(cursor.keyArray(), offset, offset + cursor.keyLength());
                if (!range.contains(key)) {
                    break;
                }
                if (cursor.sequence() < entries && !action.test(key, cursor.sequence())) {
                    break;
                }
            }
        }
    }

    public static boolean isAt(EntryCursor cursor, byte[] key) {
        return Arrays.equals(
                cursor.keyArray(), cursor.keyOffset(), cursor.keyOffset() + cursor.keyLength(), key, 0, key.length);
    }

    /** Opens a cursor over the keys in a range that are present in this view. The caller must close it. */
    public KeyCursor cursor(TableName table, KeyRange range) throws IOException {
        return cursor(table, range, done -> {});
    }

    /**
     * Opens a cursor over the keys in a range that are present in this view. It reports the keys that it examines while
     * searching forward to {@code work}, which may throw to abort the move.
     */
    public KeyCursor cursor(TableName table, KeyRange range, IntConsumer work) throws IOException {
        checkNotWithheld(table);
        state.index().checkReadable();
        if (!isFinal(table)) {
            checkComplete();
        }
        Memtable newest = state.index().state().active();
        return new KeyCursor(this, state.index(), newest, state.index().cursor(table), table, range, work);
    }

    /**
     * Returns the keys in {@code _credentials} that begin with a prefix, each with its newest sequence. Erased
     * credentials are included.
     */
    public Map<byte[], Long> credentials(byte[] prefix) throws IOException {
        Map<byte[], Long> found = new TreeMap<>(Arrays::compareUnsigned);
        state.index().checkReadable();
        try (EntryCursor cursor = state.index().cursor(SystemTables.CREDENTIALS)) {
            for (boolean positioned = cursor.seek(prefix, Long.MAX_VALUE); positioned; positioned = cursor.next()) {
                int offset = cursor.keyOffset();
                byte[] key = Arrays.copyOfRange(cursor.keyArray(), offset, offset + cursor.keyLength());
                if (key.length < prefix.length || !Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)) {
                    break;
                }
                if (cursor.sequence() < entries) {
                    found.putIfAbsent(key, cursor.sequence());
                }
            }
        }
        return found;
    }

    public boolean hides(IndexValue value) {
        return value.hides(timeMicros);
    }

    /** Converts an index entry into a revision, and reads its value unless it is a delete or erased. */
    public Revision revision(TableName table, byte[] key, long sequence, IndexValue value) throws IOException {
        return read(table, key, sequence, value).in(blocks);
    }

    private Revision read(TableName table, byte[] key, long sequence, IndexValue value) throws IOException {
        if (value.isDelete()) {
            return new Revision(table, key, sequence, Revision.State.DELETED, null, 0, -1);
        }
        long erasedBy = value.isSalted() ? erasedBy(sequence) : -1;
        if (erasedBy >= 0) {
            return new Revision(table, key, sequence, Revision.State.ERASED, null, value.expiresAt(), erasedBy);
        }
        ValueLocation location = value.place();
        try {
            byte[] bytes = location == null ? value.inlineValue() : ledgerValue(location, value, sequence);
            return new Revision(table, key, sequence, Revision.State.PRESENT, bytes, value.expiresAt(), -1);
        } catch (ErasedException erasedConcurrently) {
            return new Revision(
                    table,
                    key,
                    sequence,
                    Revision.State.ERASED,
                    null,
                    value.expiresAt(),
                    erasedConcurrently.erasureSequence());
        }
    }

    /** Reports the length of a value to the listener, and then reads the value from the ledger. */
    private byte[] ledgerValue(ValueLocation location, IndexValue value, long sequence) throws IOException {
        announce(location);
        return storedValue(location, value, sequence);
    }

    /**
     * Reports the length of a value to this view's listener. It must be called before the value is read from the
     * ledger.
     */
    void announce(ValueLocation location) {
        valueLengthListener.accept(location.valueLength());
    }

    /**
     * Reads a value from the ledger. The caller must have called {@link #announce} for it.
     *
     * @throws ErasedException if the value was erased
     */
    byte[] storedValue(ValueLocation location, IndexValue value, long sequence) throws IOException {
        if (!value.isSalted()) {
            return state.ledger().value(location).value();
        }
        checkNotErased(sequence);
        StoredValue stored;
        try {
            stored = state.ledger().value(location);
        } catch (CorruptionException e) {
            // The value may have been erased concurrently, in which case the read saw a mixture of old and new bytes.
            checkNotErasedByNow(sequence);
            throw e;
        }
        if (stored.isErased()) {
            checkNotErasedByNow(sequence);
            throw new CorruptionException(
                    "ledger segment " + location.segment(),
                    location.offset(),
                    0,
                    "the value of sequence " + sequence + " is missing, but no entry of _erasures erases it");
        }
        return stored.value();
    }

    /**
     * Throws {@link ErasedException} if a value was erased. A read-only database is refreshed first, to see erasures by
     * the writing process.
     */
    private void checkNotErasedByNow(long sequence) throws IOException {
        state.refresh();
        checkNotErased(sequence);
    }

    private void checkNotErased(long sequence) throws IOException {
        long erasedBy = erasedBy(sequence);
        if (erasedBy >= 0) {
            throw new ErasedException(erasedBy);
        }
    }

    /**
     * Returns the sequence of the erasure of the value at {@code sequence}, or -1 if there is none. Erasures newer than
     * this view count too, because the value is physically gone.
     */
    private long erasedBy(long sequence) throws IOException {
        return state.erasedBy(sequence, state.published().entries() - 1);
    }
}
