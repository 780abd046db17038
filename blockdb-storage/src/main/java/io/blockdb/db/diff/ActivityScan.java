package io.blockdb.db.diff;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.ChangeFilter;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.find.ChangedField;
import io.blockdb.db.find.ChangedField.Match;
import io.blockdb.db.find.JointAuthors;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.ReadView;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of the audit trail by scanning a ledger backwards. Tables, authors and times are filtered on the
 * blocks themselves. Only for an entry that passes those filters are the old and new values looked up in the index.
 *
 * <p>Threading: not thread-safe. Each instance builds one page.
 */
public final class ActivityScan {
    /** The work after which a page ends, in units of one scanned entry. This much takes a fraction of a second. */
    private static final long WORK_MAX = 400_000;

    private static final int WORK_OF_LOOKUP = 16;
    private static final int BYTES_OF_WORK = 128;

    private final ReadView view;
    private final BlockInfoCache blocks;
    private final ActivityQuery query;
    private final ChangeFilter conditions;

    /**
     * Evaluates the conditions for entries that the author filter excludes, and that are examined only for a warning.
     * It is separate so that their missing fields are not reported.
     */
    private final ChangeFilter conditionsForExcluded;

    private final Set<String> warnings = new LinkedHashSet<>();
    private final @Nullable ChangedField field;
    private final List<ActivityPage.Row> rows = new ArrayList<>();
    private long work;
    private long bytes;

    /**
     * The last author that the filter excluded, or null. It is cached because all entries of a batch have the same
     * author.
     */
    private @Nullable String excludedAuthor;

    /**
     * The warning to issue if an entry by {@link #excludedAuthor} passes all other filters, or null if there is none.
     */
    private @Nullable String warningForExcluded;

    /**
     * The start or end of the scanned period, for all tables.
     *
     * @param entries the first sequence after this bound
     * @param late bounds that override {@code entries} for single tables. They are needed where a cross-shard
     *     transaction committed before this point in time, but its writes reached this shard afterwards
     */
    public record Bound(long entries, Map<TableName, DiffBound> late) {
        private boolean has(long sequence, EntryLeaf leaf) {
            DiffBound own = late.isEmpty() ? null : late.get(leaf.table());
            return sequence < (own == null ? entries : own.entriesOf(leaf.key()));
        }
    }

    private record Indexed(TableName table, byte[] key, long sequence, IndexValue stored) {}

    public ActivityScan(ReadView view, BlockInfoCache blocks, ActivityQuery query) {
        this.view = view.announcing(length -> {});
        this.blocks = blocks;
        this.query = query;
        this.field = query.changedField().isEmpty() ? null : ChangedField.parse(query.changedField());
        DiffQuery where = DiffQuery.of(TableName.DEFAULT).where(query.where());
        this.conditions = new ChangeFilter(where, done -> work += done);
        this.conditionsForExcluded = new ChangeFilter(where, done -> work += done);
    }

    /**
     * Scans the period between two bounds, newest entry first, until the page is full.
     *
     * @param remaining the number of the period's oldest entries that are still unread. Newer entries were on earlier
     *     pages
     * @param warned receives the warnings of {@link JointAuthors} and {@link ChangedField}
     */
    public ActivityPage run(Bound from, Bound to, long remaining, Consumer<String> warned) throws IOException {
        view.checkComplete();
        Set<TableName> adminTables = query.scope() == ActivityQuery.Scope.RECORDS || query.comparesValues()
                ? Set.of()
                : AdminChange.tablesOf(view);
        long last = to.late.values().stream().mapToLong(DiffBound::end).reduce(to.entries, Math::max);
        long end = from.entries + Math.min(remaining, last - from.entries);
        Deque<LedgerBlock> bodies = new ArrayDeque<>();
        long sequence = end;
        long oldestTimestamp = 0;
        while (sequence > from.entries
                && rows.size() < query.limit()
                && bytes < ActivityPage.BYTES_MAX
                && work < WORK_MAX) {
            sequence--;
            if (bodies.isEmpty()) {
                bodies.addAll(view.state().ledger().bodiesUpTo(sequence));
            }
            LedgerBlock block = bodies.getLast();
            int index = (int) (sequence - block.header().firstSequence());
            EntryLeaf leaf = block.leaf(index);
            oldestTimestamp = block.header().timestamp();
            work++;
            if (to.has(sequence, leaf) && !from.has(sequence, leaf) && isToExamine(leaf.author())) {
                if (adminTables.contains(leaf.table())) {
                    examineAdmin(sequence, leaf, block.header());
                } else if (query.scope() != ActivityQuery.Scope.ADMIN) {
                    examine(sequence, leaf, block.header());
                }
            }
            if (index == 0) {
                work += bodies.removeLast().array().length / BYTES_OF_WORK;
            }
        }
        conditions.keepGaps();
        warnings.forEach(warned);
        return new ActivityPage(rows, end - sequence, sequence - from.entries, oldestTimestamp, conditions.gaps());
    }

    private boolean isToExamine(String author) {
        if (!author.equals(excludedAuthor)) {
            if (query.wantsAuthor(author)) {
                return true;
            }
            excludedAuthor = author;
            warningForExcluded = JointAuthors.warning(author, query.authors(), query.reference());
        }
        return warningForExcluded != null && !warnings.contains(warningForExcluded);
    }

    private boolean isWanted(Kind kind) {
        return query.kinds().isEmpty() || query.kinds().contains(kind);
    }

    private static boolean isAmong(@Nullable List<TableName> tables, TableName table) {
        return !table.isSystem() && (tables == null || tables.contains(table));
    }

    private void examine(long sequence, EntryLeaf leaf, BlockHeader block) throws IOException {
        TableName table = leaf.table();
        byte[] key = leaf.key();
        long subject = sequence;
        String reason = null;
        Kind kind = leaf.kind() == EntryLeaf.KIND_DELETE ? Kind.DELETED : Kind.ADDED;
        if (table.equals(SystemTables.ERASURES) && isWanted(Kind.ERASED)) {
            work += WORK_OF_LOOKUP;
            Map<String, String> erased = SystemTables.parse(Objects.requireNonNull(view.get(table, key)));
            kind = Kind.ERASED;
            reason = erased.get("reason");
            subject = SystemTables.erasedSequence(key, 0, key.length);
            table = TableName.of(erased.getOrDefault("table", ""));
            key = Base64.getDecoder().decode(erased.getOrDefault("key", ""));
        }
        work += (long) key.length * query.keyContains().length() / BYTES_OF_WORK;
        boolean isPut = kind == Kind.ADDED;
        if (!isAmong(query.tables(), table)
                || !(isWanted(kind) || (isPut && isWanted(Kind.CHANGED)))
                || !query.wantsKey(key)) {
            return;
        }
        Indexed base = newest(table, key, kind == Kind.ERASED ? subject + 1 : sequence);
        Indexed before = isPut && base != null && base.stored.hides(block.timestamp()) ? null : base;
        Indexed after = isPut ? newest(table, key, sequence + 1) : null;
        kind = isPut && before != null ? Kind.CHANGED : kind;
        ChangeFilter filter = leaf.author().equals(excludedAuthor) ? conditionsForExcluded : conditions;
        Match match = isWanted(kind) ? compareField(kind, before, after) : Match.UNCHANGED;
        if (match != Match.UNCHANGED
                && (query.where().isBlank() || matches(filter, after) || matches(filter, before))) {
            RecordChange.Event event = new RecordChange.Event(kind, subject, block.timestamp(), leaf.author());
            RecordChange change = new RecordChange(
                    key, kind, value(before), value(after), null, List.of(event), 1, base == null ? -1 : base.sequence);
            add(new ActivityPage.Row(block.ledgerId().toString(), sequence, table, change, reason));
            if (match == Match.UNCOMPARED && !leaf.author().equals(excludedAuthor)) {
                warnings.add(ChangedField.UNCOMPARED_WARNING);
            }
        }
    }

    private void examineAdmin(long sequence, EntryLeaf leaf, BlockHeader block) throws IOException {
        TableName table = leaf.table();
        byte[] key = leaf.key();
        Indexed base = newest(table, key, sequence);
        Kind kind = base == null ? Kind.ADDED : Kind.CHANGED;
        // For a credential, the row shows only that it was set, never its value.
        Indexed before = table.isWithheld() ? null : base;
        Indexed after = table.isWithheld() ? null : newest(table, key, sequence + 1);
        AdminChange admin = new AdminChange(view, table, key, read(before), read(after));
        String sentence = admin.sentence();
        if (sentence != null
                && isWanted(kind)
                && (query.tables() == null || admin.concerns(query.tables()))
                && (query.wantsKey(key) || query.wantsKey(sentence.getBytes(UTF_8)))) {
            RecordChange.Event event = new RecordChange.Event(kind, sequence, block.timestamp(), leaf.author());
            RecordChange change = new RecordChange(
                    key, kind, value(before), value(after), null, List.of(event), 1, base == null ? -1 : base.sequence);
            add(new ActivityPage.Row(block.ledgerId().toString(), sequence, table, change, sentence));
        }
    }

    private void add(ActivityPage.Row row) {
        if (row.event().author().equals(excludedAuthor)) {
            warnings.add(Objects.requireNonNull(warningForExcluded));
        } else {
            rows.add(row);
            bytes += row.size();
        }
    }

    private Match compareField(Kind kind, @Nullable Indexed before, @Nullable Indexed after) throws IOException {
        if (field == null) {
            return Match.CHANGED;
        }
        if (before == null || kind == Kind.ERASED || !isAmong(query.readable(), before.table)) {
            return Match.UNCHANGED;
        }
        return after == null ? field.ofRemoval(toCompare(before)) : field.ofUpdate(toCompare(before), toCompare(after));
    }

    private byte @Nullable [] toCompare(Indexed revision) throws IOException {
        return revision.stored.valueLength() > ChangedField.VALUE_BYTES_MAX ? null : read(revision);
    }

    /**
     * Returns the newest revision of a key among the first {@code entries} ledger entries, or null if there is none.
     */
    private @Nullable Indexed newest(TableName table, byte[] key, long entries) throws IOException {
        work += WORK_OF_LOOKUP;
        IndexHit hit = view.at(entries, 0).newest(table, key);
        return hit == null ? null : new Indexed(table, key, hit.sequence(), view.decode(table, key, hit));
    }

    private boolean matches(ChangeFilter filter, @Nullable Indexed revision) throws IOException {
        return revision != null && filter.matches(revision.key, read(revision));
    }

    /**
     * Returns a revision's value, or null if it has none or the caller lacks permission to read its table. For system
     * tables, the query's scope implies that permission.
     */
    private byte @Nullable [] read(@Nullable Indexed revision) throws IOException {
        if (revision == null || !(revision.table.isSystem() || isAmong(query.readable(), revision.table))) {
            return null;
        }
        work += WORK_OF_LOOKUP + revision.stored.valueLength() / BYTES_OF_WORK;
        return view.revision(revision.table, revision.key, revision.sequence, revision.stored)
                .value();
    }

    private RecordChange.@Nullable Value value(@Nullable Indexed revision) throws IOException {
        if (revision == null) {
            return null;
        }
        boolean shown = !query.keysOnly() && revision.stored.valueLength() <= ActivityQuery.VALUE_BYTES_MAX;
        return DiffExecution.value(
                view.state(), blocks, revision.sequence, revision.stored, shown ? read(revision) : null);
    }
}
