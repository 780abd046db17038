package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.AbsentKeyFilter;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The entries that batch validation sees: those of all existing blocks, plus the <i>planned</i> entries, which the
 * proposal's accepted batches will add to the new block. A batch's entries become planned only once the whole batch is
 * accepted.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
public final class DecisionView {
    /** The initial capacity for planned entries. It is small because most proposals write one key. */
    private static final int INITIAL_CAPACITY = 2;

    private final LsmIndex index;
    private final @Nullable Ledger ledger;
    private final LastBlockCache lastBlock;
    /** The sequence of the new block's first entry. */
    private final long firstSequence;

    private final List<Planned> planned = new ArrayList<>(INITIAL_CAPACITY);
    /** For each entry of the new block, the author of its batch in UTF-8. */
    private byte[][] authors = new byte[INITIAL_CAPACITY][];
    /** For each entry of the new block, the index at which its batch begins. */
    private int[] batchStarts = new int[INITIAL_CAPACITY];

    /**
     * Maps each key to the index of its newest entry in {@link #planned}. Built lazily, and covers only the first
     * {@link #mapped} planned entries.
     */
    private @Nullable Map<TableKey, Integer> newest;

    private int mapped;

    /**
     * Creates a view with no planned entries.
     *
     * @param ledger the ledger, or null if it has no block yet
     * @param lastBlock the cache through which single entries are read, shared by successive proposals
     * @param firstSequence the sequence of the new block's first entry
     */
    public DecisionView(LsmIndex index, @Nullable Ledger ledger, LastBlockCache lastBlock, long firstSequence) {
        this.index = index;
        this.ledger = ledger;
        this.lastBlock = lastBlock;
        this.firstSequence = firstSequence;
    }

    /** A table name and a key, compared by content so that the pair can be a map key. */
    record TableKey(TableName table, byte[] key) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof TableKey that && table.equals(that.table) && Arrays.equals(key, that.key);
        }

        @Override
        public int hashCode() {
            return 31 * table.hashCode() + Arrays.hashCode(key);
        }
    }

    /**
     * The newest entry of a key. Either {@code planned} is set, for an entry of the new block, or {@code indexed}, for
     * an entry of an existing block.
     */
    record CurrentEntry(
            long sequence,
            @Nullable Planned planned,
            @Nullable IndexValue indexed) {
        boolean hides(long timeMicros) {
            return planned != null ? planned.hides(timeMicros) : indexed != null && indexed.hides(timeMicros);
        }

        boolean isSalted() {
            return planned != null ? planned.salt().length > 0 : indexed != null && indexed.isSalted();
        }
    }

    /**
     * The content of a stored or planned entry. For a stored entry, {@code value} is null if it was erased or was not
     * read.
     */
    record Entry(int kind, TableName table, byte[] key, int saltLength, boolean erased, byte @Nullable [] value) {
        /** Returns whether this entry has the given kind, table, key and value. An erased value matches any value. */
        boolean matches(int otherKind, TableName otherTable, byte[] otherKey, byte[] otherValue) {
            return kind == otherKind
                    && table.equals(otherTable)
                    && Arrays.equals(key, otherKey)
                    && (erased || Arrays.equals(value, otherValue));
        }
    }

    public long firstSequence() {
        return firstSequence;
    }

    public List<Planned> planned() {
        return planned;
    }

    /** Returns the height that the new block will have. */
    long height() {
        LedgerPoint head = ledger == null ? null : ledger.head();
        return head == null ? 0 : head.blocks();
    }

    /** Returns the sequence that the next accepted entry will get. */
    long nextSequence() {
        return firstSequence + planned.size();
    }

    /**
     * Checks that enough sequence numbers remain for the given number of new entries.
     *
     * @throws RefusedException if the ledger would exceed 2^53 entries
     */
    void checkRoom(int entries) {
        long next = nextSequence();
        if (next > EntryLeaf.NUMBER_MAX + 1 - entries) {
            throw new RefusedException(
                    RefusedException.Reason.INVALID,
                    List.of(),
                    "the ledger is full: it holds " + next + " entries, and " + entries + " more would be over 2^53");
        }
    }

    /** Returns the author, in UTF-8, of the new block's entry with the given index. */
    public byte[] author(int number) {
        return authors[number];
    }

    /** Returns whether the new block's entry with the given index is followed by another entry of the same batch. */
    public boolean isJoined(int number) {
        return number + 1 < planned.size() && batchStarts[number + 1] == batchStarts[number];
    }

    /**
     * Appends the entries of an accepted batch to the planned entries. Returns the index of the first one in the new
     * block.
     */
    int accept(byte[] author, List<Planned> entries) {
        int start = planned.size();
        int end = start + entries.size();
        if (end > batchStarts.length) {
            batchStarts = Arrays.copyOf(batchStarts, Math.max(end, 2 * batchStarts.length));
            authors = Arrays.copyOf(authors, batchStarts.length);
        }
        Arrays.fill(batchStarts, start, end, start);
        Arrays.fill(authors, start, end, author);
        planned.addAll(entries);
        return start;
    }

    /**
     * Returns the newest entry of a key, planned or stored, even if it is a delete or has expired. Returns null if the
     * key has no entry.
     */
    @Nullable
    CurrentEntry current(TableName table, byte[] key) throws IOException {
        CurrentEntry inBlock = currentPlanned(table, key);
        if (inBlock != null) {
            return inBlock;
        }
        IndexHit hit = index.get(table, key, Long.MAX_VALUE);
        return hit == null ? null : new CurrentEntry(hit.sequence(), null, index.decode(table, key, hit));
    }

    /** Returns the newest entry of a key in the new block, or null if there is none. The LSM index is not searched. */
    @Nullable
    CurrentEntry currentPlanned(TableName table, byte[] key) {
        Integer number = planned.isEmpty() ? null : newestPlanned().get(new TableKey(table, key));
        return number == null ? null : new CurrentEntry(firstSequence + number, planned.get(number), null);
    }

    /**
     * Returns the positions in {@code operations} of those puts to a table whose keys are certainly not in the LSM
     * index.
     */
    BitSet notIndexed(TableName table, List<Operation> operations) {
        BitSet absent = new BitSet(operations.size());
        for (int from = 0; from < operations.size(); from += AbsentKeyFilter.KEYS_MAX) {
            int[] puts = putsTo(table, operations, from, Math.min(operations.size(), from + AbsentKeyFilter.KEYS_MAX));
            if (puts.length > 0) {
                byte[][] keys = new byte[puts.length][];
                Arrays.setAll(keys, i -> ((Operation.Put) operations.get(puts[i])).key());
                markAbsent(puts, AbsentKeyFilter.mayHave(index, table, keys), absent);
            }
        }
        return absent;
    }

    /** Returns the positions of the puts to a table among the operations {@code [from, to)}. */
    private static int[] putsTo(TableName table, List<Operation> operations, int from, int to) {
        int[] numbers = new int[to - from];
        int count = 0;
        for (int i = from; i < to; i++) {
            if (operations.get(i) instanceof Operation.Put put && put.table().equals(table)) {
                numbers[count++] = i;
            }
        }
        return Arrays.copyOf(numbers, count);
    }

    private static void markAbsent(int[] puts, boolean[] possible, BitSet absent) {
        for (int i = 0; i < puts.length; i++) {
            absent.set(puts[i], !possible[i]);
        }
    }

    /**
     * Opens an iterator over the stored keys in a condition's range. It does not see planned entries. The caller must
     * close it.
     */
    RangeWalk walk(Condition.RangeUnchanged condition, long timeMicros) throws IOException {
        return new RangeWalk(index, condition, timeMicros);
    }

    /**
     * Returns the map from each key to the index of its newest planned entry, after updating it. It is built lazily,
     * because a proposal with a single batch never needs it.
     */
    private Map<TableKey, Integer> newestPlanned() {
        Map<TableKey, Integer> map = newest;
        if (map == null) {
            map = new HashMap<>();
            newest = map;
        }
        for (; mapped < planned.size(); mapped++) {
            Planned entry = planned.get(mapped);
            map.put(new TableKey(entry.table(), entry.key()), mapped);
        }
        return map;
    }

    /** Returns the value of an arbitrary entry of a system table, or null if the table has no entries. */
    byte @Nullable [] anyValue(TableName table) throws IOException {
        for (Planned entry : planned) {
            if (entry.table().equals(table)) {
                return entry.value();
            }
        }
        try (EntryCursor cursor = index.cursor(table)) {
            return cursor.first() ? value(IndexValue.decode(cursor)) : null;
        }
    }

    /** Returns whether a table has any entry, in an existing block or in the new one. */
    boolean hasEntries(TableName table) throws IOException {
        for (Planned entry : planned) {
            if (entry.table().equals(table)) {
                return true;
            }
        }
        return index.hasEntries(table);
    }

    /**
     * Returns the sequence of the entry in {@code _erasures} that erased the given entry's value, or -1 if it is not
     * erased.
     */
    long erasedBy(CurrentEntry current) throws IOException {
        return current.isSalted() ? erasedBy(current.sequence()) : -1;
    }

    private long erasedBy(long sequence) throws IOException {
        CurrentEntry erasure = current(SystemTables.ERASURES, SystemTables.erasureKey(sequence));
        return erasure == null ? -1 : erasure.sequence();
    }

    /** Returns whether an entry has the given value. The entry must not be erased. */
    boolean valueEquals(CurrentEntry current, byte[] value) throws IOException {
        if (current.planned() != null) {
            return Arrays.equals(current.planned().value(), value);
        }
        IndexValue indexed = current.indexed();
        if (indexed == null || indexed.valueLength() != value.length) {
            return false;
        }
        ValueLocation location = indexed.place();
        if (location == null) {
            return indexed.inlineValueEquals(value);
        }
        StoredValue stored = requireLedger().value(location);
        return !stored.isErased() && Arrays.equals(stored.value(), value);
    }

    /**
     * Returns a table's stored and planned keys that begin with a prefix, including deleted keys. The caller may modify
     * the set.
     */
    Set<TableKey> keys(TableName table, byte[] prefix) throws IOException {
        Set<TableKey> keys = new LinkedHashSet<>();
        try (EntryCursor cursor = index.cursor(table)) {
            boolean positioned = prefix.length == 0 ? cursor.first() : cursor.seek(prefix, Long.MAX_VALUE);
            for (; positioned; positioned = cursor.next()) {
                int offset = cursor.keyOffset();
                byte[] key = Arrays.copyOfRange(cursor.keyArray(), offset, offset + cursor.keyLength());
                if (!startsWith(key, prefix)) {
                    break;
                }
                keys.add(new TableKey(table, key));
            }
        }
        for (Planned entry : planned) {
            if (entry.table().equals(table) && startsWith(entry.key(), prefix)) {
                keys.add(new TableKey(table, entry.key()));
            }
        }
        return keys;
    }

    private static boolean startsWith(byte[] key, byte[] prefix) {
        return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }

    /** Returns the value of an unsalted entry, which is always readable because only salted values can be erased. */
    byte[] value(CurrentEntry current) throws IOException {
        Planned entry = current.planned();
        IndexValue indexed = current.indexed();
        if (entry != null) {
            return entry.value();
        }
        if (indexed == null) {
            throw new IllegalStateException("an entry that is neither planned nor indexed");
        }
        return value(indexed);
    }

    /** Returns an entry's value together with its salt, reading the ledger if necessary. */
    StoredValue stored(CurrentEntry current) throws IOException {
        Planned entry = current.planned();
        if (entry != null) {
            return new StoredValue(entry.value(), entry.salt());
        }
        ValueLocation location =
                current.indexed() == null ? null : current.indexed().place();
        return location == null
                ? new StoredValue(value(current), Batch.NO_SALT)
                : requireLedger().value(location);
    }

    private byte[] value(IndexValue indexed) throws IOException {
        ValueLocation location = indexed.place();
        return location == null
                ? indexed.inlineValue()
                : requireLedger().value(location).value();
    }

    /**
     * Returns the stored or planned entry with the given sequence, or null if there is none. The value of a stored
     * entry is not read.
     */
    @Nullable
    Entry entryAt(long sequence) throws IOException {
        if (sequence < 0 || sequence >= firstSequence + planned.size()) {
            return null;
        }
        return sequence >= firstSequence
                ? plannedEntry(planned.get((int) (sequence - firstSequence)), sequence)
                : stored(lastBlock.of(sequence), sequence, false);
    }

    /** Returns the timestamp, in microseconds since the epoch, of the existing block that contains a sequence. */
    long timeOf(long sequence) throws IOException {
        return lastBlock.of(sequence).header().timestamp();
    }

    private Entry plannedEntry(Planned entry, long sequence) throws IOException {
        boolean erased = entry.salt().length > 0 && erasedBy(sequence) >= 0;
        return new Entry(entry.kind(), entry.table(), entry.key(), entry.salt().length, erased, entry.value());
    }

    private Entry stored(LedgerBlock block, long sequence, boolean withValue) throws IOException {
        int number = (int) (sequence - block.header().firstSequence());
        EntryLeaf leaf = block.leaf(number);
        boolean erased = leaf.saltLength() > 0 && erasedBy(sequence) >= 0;
        StoredValue value = erased || !withValue ? StoredValue.ERASED : block.value(number);
        return new Entry(
                leaf.kind(),
                leaf.table(),
                leaf.key(),
                leaf.saltLength(),
                erased,
                value.isErased() ? null : value.value());
    }

    /** The entries of a stored or planned batch, and the sequence of the first one. */
    record StoredBatch(long firstSequence, List<Entry> entries) {}

    /**
     * Returns the whole batch that contains the entry with the given sequence. In a stored block, the entries'
     * {@code joined} flags mark the batch boundaries.
     */
    StoredBatch batchOf(long sequence) throws IOException {
        List<Entry> entries = new ArrayList<>();
        if (sequence >= firstSequence) {
            int start = batchStarts[(int) (sequence - firstSequence)];
            for (int i = start; i < planned.size() && batchStarts[i] == start; i++) {
                entries.add(plannedEntry(planned.get(i), firstSequence + i));
            }
            return new StoredBatch(firstSequence + start, entries);
        }
        LedgerBlock block = requireLedger().blockOfSequence(sequence);
        long blockStart = block.header().firstSequence();
        int number = (int) (sequence - blockStart);
        int start = number;
        while (start > 0 && block.leaf(start - 1).joined()) {
            start--;
        }
        int end = number;
        while (block.leaf(end).joined()) {
            end++;
        }
        for (int i = start; i <= end; i++) {
            entries.add(stored(block, blockStart + i, true));
        }
        return new StoredBatch(blockStart + start, entries);
    }

    private Ledger requireLedger() throws CorruptionException {
        if (ledger == null) {
            throw new CorruptionException("ledger/", 0, 0, "an entry was requested from a ledger that has no block");
        }
        return ledger;
    }
}
