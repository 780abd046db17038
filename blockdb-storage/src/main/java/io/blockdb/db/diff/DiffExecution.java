package io.blockdb.db.diff;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.ChangeBuilder;
import io.blockdb.db.ChangeFilter;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RecordChange;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TotalsBuilder;
import io.blockdb.db.find.ChangedField;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.manifest.ExpiryIndex.Span;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes one page of a diff in one ledger. The changed keys can be found by walking the revisions of the key range in
 * the index, or by reading the period's entries in the ledger. Only the cost of reading the ledger is known in advance.
 * So this class walks the index until it has spent that much, and then switches to the ledger. The total is at most
 * twice the cost of the cheaper method.
 *
 * <p>The page omits large values, which {@link LargeValues} adds later.
 *
 * <p>Threading: not thread-safe.
 */
public final class DiffExecution {
    /** The work after which a page ends, in units of one step through the index. This much takes a few seconds. */
    private static final long WORK_MAX = 16_000_000;

    private static final int WORK_OF_LOOKUP = 32;
    private static final int WORK_OF_BLOCK = 256;

    /**
     * The maximum number of entries that are read from the ledger. A longer period is served from the index alone,
     * because each page would read it again.
     */
    private static final long LEDGER_ENTRIES_MAX = 2_000_000;

    private static final int VALUE_BYTES_MAX = 16 << 10;

    private final LedgerState state;
    private final BlockInfoCache blocks;
    private final ReadView view;
    private final DiffQuery query;
    private final DiffBound from;
    private final DiffBound to;
    private final Span period;
    private final ChangeFilter conditions;
    private final TotalsBuilder totals;
    private final Consumer<String> warnings;
    private final List<RecordChange> changes = new ArrayList<>();

    /** False if it is known that no value of the table was erased in the period. */
    private boolean mayHaveErasures;

    private long examined;
    private long extraWork;
    private long bytes;

    /**
     * Prepares the diff between two bounds.
     *
     * @throws IllegalArgumentException if {@code from} is later than {@code to}
     */
    public DiffExecution(
            ReadView view,
            BlockInfoCache blocks,
            DiffQuery query,
            DiffBound from,
            DiffBound to,
            Consumer<String> warnings) {
        if (from.entries() > to.entries()) {
            throw new IllegalArgumentException(
                    "the period ends before it begins: 'from' must be the earlier point in time");
        }
        this.state = view.state();
        this.blocks = blocks;
        this.view = view.announcing(length -> {});
        this.query = query;
        this.from = from;
        this.to = to;
        this.warnings = warnings;
        this.period = new Span(from.entries(), to.end());
        this.conditions = new ChangeFilter(query, done -> extraWork += done);
        this.totals = new TotalsBuilder(query.sum());
    }

    public DiffPage run() throws IOException {
        byte[] start = Stream.of(new byte[1], query.range().from(), query.position())
                .filter(Objects::nonNull)
                .max(Arrays::compareUnsigned)
                .orElseThrow();
        try (EntryCursor index = view.revisions(query.table())) {
            mayHaveErasures = state.index().hasEntries(SystemTables.ERASURES);
            index.seek(start, Long.MAX_VALUE);
            byte[] next = fill(index);
            return new DiffPage(changes, totals.build().plus(conditions.gaps()), next, examined);
        }
    }

    /** Fills the page. Returns the key at which the next page begins, or null if this is the last. */
    private byte @Nullable [] fill(EntryCursor index) throws IOException {
        List<Span> spans = spans();
        long length = spans == null
                ? Long.MAX_VALUE
                : spans.stream().mapToLong(Span::length).sum();
        if (!walk(index, length <= LEDGER_ENTRIES_MAX ? length + 1 : WORK_MAX)) {
            return null;
        }
        return isFull() || spans == null ? index.key() : fromLedger(index, spans);
    }

    private boolean isFull() {
        return changes.size() >= query.limit()
                || bytes >= LargeValues.pageBytes(query)
                || examined + extraWork >= WORK_MAX;
    }

    /**
     * Walks the index for about {@code steps} entries or until the page is full, and stops between two keys. Returns
     * whether the range has more keys.
     */
    private boolean walk(EntryCursor index, long steps) throws IOException {
        for (long end = examined + steps; isInRange(index); ) {
            if (examined >= end || isFull() || mayHaveEvent(index.source())) {
                byte[] key = index.key();
                // Rewind if the walk may have passed the key's revision at the start of the period.
                if (index.sequence() < period.first()) {
                    seek(index, key, Long.MAX_VALUE);
                }
                examine(index, key);
                if (examined >= end || isFull()) {
                    break;
                }
            } else {
                examined++;
                index.next();
            }
        }
        return isInRange(index);
    }

    private boolean isInRange(EntryCursor index) {
        byte[] end = query.range().to();
        return index.valid()
                && (end == null
                        || Arrays.compareUnsigned(
                                        index.keyArray(),
                                        index.keyOffset(),
                                        index.keyOffset() + index.keyLength(),
                                        end,
                                        0,
                                        end.length)
                                < 0);
    }

    private boolean mayHaveEvent(EntryCursor entry) throws IOException {
        if (entry.sequence() >= period.first()) {
            return entry.sequence() < period.end();
        }
        IndexValue value = IndexValue.decode(entry);
        return (value.expiresAt() > from.time() && value.expiresAt() <= to.time())
                || erasureInPeriod(entry.sequence(), value) >= 0;
    }

    /** Returns the sequence of the erasure of a value if that erasure lies in the period, and otherwise -1. */
    private long erasureInPeriod(long sequence, IndexValue value) throws IOException {
        if (!mayHaveErasures || !value.isSalted()) {
            return -1;
        }
        extraWork += WORK_OF_LOOKUP;
        long erasure = state.erasedBy(sequence, to.entries() - 1);
        return erasure >= from.entries() ? erasure : -1;
    }

    /**
     * Returns the sequence ranges whose entries name all changed keys: the period itself, and the ranges of earlier
     * entries that expire during the period. Returns null if those earlier ranges are not known yet.
     */
    private @Nullable List<Span> spans() {
        TableName table = query.table();
        boolean mayExpire = table.isSystem() || state.catalog().of(table).policy() == TablePolicy.VERSIONED;
        boolean wanted = query.wants(RecordChange.Kind.EXPIRED)
                && (query.authors().isEmpty() || query.authors().contains(""));
        List<Span> spans = new ArrayList<>(List.of(period));
        if (mayExpire && wanted) {
            List<Span> expiring = state.index().state().expiring(table, from.time(), to.time());
            if (expiring == null) {
                return null;
            }
            spans.addAll(Span.separate(expiring, period.first()));
        }
        return spans;
    }

    private byte @Nullable [] fromLedger(EntryCursor index, List<Span> spans) throws IOException {
        WrittenKeys written = new WrittenKeys(
                state.ledger(),
                query.table(),
                KeyRange.between(index.key(), query.range().to()));
        for (Span span : spans) {
            written.read(span);
            examined += span.length();
        }
        mayHaveErasures = written.hasErasures();
        for (byte[] key : written.keys()) {
            if (isFull()) {
                return key;
            }
            if (!isAt(index, key)) {
                seek(index, key, Long.MAX_VALUE);
            }
            examine(index, key);
        }
        return written.next();
    }

    private void seek(EntryCursor index, byte[] key, long sequence) throws IOException {
        extraWork += WORK_OF_LOOKUP;
        index.seek(key, sequence);
    }

    private static boolean isAt(EntryCursor index, byte[] key) {
        return index.valid() && ReadView.isAt(index, key);
    }

    /**
     * Reads a key's revisions, and adds its change to the page if it matches the query. The cursor must be at the key's
     * newest relevant revision or a newer one, and is left at the next key.
     */
    private void examine(EntryCursor index, byte[] key) throws IOException {
        if (isAt(index, key) && index.sequence() >= to.entriesOf(key)) {
            seek(index, key, to.entriesOf(key) - 1);
        }
        ChangeBuilder<IndexedRevision> change = new ChangeBuilder<>(query, from.time(), to.time());
        for (; isAt(index, key) && (mayHaveErasures || !change.reachedStart()); index.next()) {
            examined++;
            IndexedRevision revision = new IndexedRevision(key, index);
            long erasure = erasureInPeriod(revision.sequence, revision.stored);
            change.add(
                    revision,
                    revision.sequence >= from.entriesOf(key),
                    erasure < 0 ? null : () -> revision.event(RecordChange.Kind.ERASED, erasure));
        }
        if (isAt(index, key)) {
            seek(index, key, -1);
        }
        extraWork += WORK_OF_LOOKUP;
        if (conditions.end(change)) {
            add(key, change);
            // Evidence files and verified diffs ask only for keys. Released servers refuse the former on any warning.
            if (change.isUncompared() && query.output() != DiffQuery.Content.KEYS) {
                warnings.accept(ChangedField.UNCOMPARED_WARNING);
            }
        }
        String warning = change.warning();
        if (warning != null) {
            warnings.accept(warning);
        }
    }

    private void add(byte[] key, ChangeBuilder<IndexedRevision> change) throws IOException {
        if (query.output() == DiffQuery.Content.TOTALS) {
            totals.count(change.kind());
            sum(false, change.before());
            sum(true, change.after());
        } else {
            RecordChange built = change.build(key);
            changes.add(built);
            bytes += LargeValues.size(built);
        }
    }

    private void sum(boolean isAfter, @Nullable IndexedRevision revision) throws IOException {
        if (revision != null && !query.sum().isEmpty()) {
            totals.add(isAfter, revision.key, revision.read());
        }
    }

    /**
     * Describes a revision for a diff, with its block, author and any erasure. {@code value} is null if it is omitted
     * or erased.
     */
    static RecordChange.Value value(
            LedgerState state, BlockInfoCache blocks, long sequence, IndexValue stored, byte @Nullable [] value)
            throws IOException {
        long erasure = value == null && stored.isSalted() ? state.erasedBy(sequence, state.entries() - 1) : -1;
        BlockInfo block = blocks.of(sequence);
        return new RecordChange.Value(
                sequence,
                block.height(),
                block.timestamp(),
                blocks.author(sequence),
                stored.expiresAt(),
                erasure,
                stored.valueLength(),
                value);
    }

    private final class IndexedRevision implements ChangeBuilder.LazyRevision {
        final byte[] key;
        final long sequence;
        final IndexValue stored;

        IndexedRevision(byte[] key, EntryCursor index) throws IOException {
            this.key = key;
            this.sequence = index.sequence();
            this.stored = IndexValue.decodeCopy(index);
        }

        @Override
        public long sequence() {
            return sequence;
        }

        @Override
        public boolean isDelete() {
            return stored.isDelete();
        }

        @Override
        public long expiresAt() {
            return stored.expiresAt();
        }

        byte @Nullable [] read() throws IOException {
            extraWork += WORK_OF_LOOKUP + stored.valueLength() / 16;
            return view.revision(query.table(), key, sequence, stored).value();
        }

        @Override
        public boolean matches() throws IOException {
            return conditions.matches(key, read());
        }

        @Override
        public byte @Nullable [] bytesToCompare() throws IOException {
            return stored.valueLength() > ChangedField.VALUE_BYTES_MAX ? null : read();
        }

        /**
         * Returns an event of this revision.
         *
         * @param entry the sequence of the entry that supplies the event's time and author: the revision itself, or its
         *     erasure
         */
        RecordChange.Event event(RecordChange.Kind kind, long entry) throws IOException {
            extraWork += WORK_OF_BLOCK;
            return new RecordChange.Event(kind, sequence, blocks.of(entry).timestamp(), blocks.author(entry));
        }

        @Override
        public ChangeBuilder.LazyEvent written(RecordChange.Kind kind) {
            return () -> event(kind, sequence);
        }

        @Override
        public RecordChange.Value value() throws IOException {
            int length = stored.valueLength();
            byte[] value = query.output() == DiffQuery.Content.VALUES && length <= VALUE_BYTES_MAX ? read() : null;
            return DiffExecution.value(state, blocks, sequence, stored, value);
        }
    }
}
