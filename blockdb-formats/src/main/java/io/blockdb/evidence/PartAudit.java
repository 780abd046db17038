package io.blockdb.evidence;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.LocalStore;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares one part of an evidence file with its ledger. It asks as any client does, and shares no selection with the
 * writer of the file. Its memory grows with the file, and not with the true answer.
 *
 * <p>Threading: one thread; used once.
 */
final class PartAudit {
    private static final int LATER_WRITES_MAX = 10_000;
    private static final int NAMED_KEYS_MAX = 10;
    private static final int HISTORY_ENTRIES = 1000;
    private static final int HISTORY_BYTES = 1 << 20;

    private final Evidence.Part part;
    private final Store ledger;
    private final AuditFindings findings;
    private final TableName table;
    private final NavigableMap<byte[], List<Evidence.Revision>> records;
    private final StoreSnapshot now;
    private final long blocks;

    /** The period, as the ledger has it. */
    private final long start;

    private final long end;

    /** The rows of the file that the ledger has not given yet. */
    private final Map<Row, Row> unconfirmed = new TreeMap<>(
            Comparator.comparing(Row::key, Arrays::compareUnsigned).thenComparingLong(Row::sequence));

    /** The sequence of the table's first erasure after the period. */
    private long firstLaterErasure = Long.MAX_VALUE;

    /**
     * A row of an answer. Entries are given by their sequences, and -1 stands for none.
     *
     * @param sequence the entry that the row is about; none in a diff, which has one row for each key
     * @param oldest no filter has read an older value for this row
     */
    private record Row(byte[] key, long sequence, Kind kind, long before, long after, long oldest) {
        static Row ofHit(byte[] key, long sequence) {
            return new Row(key, sequence, Kind.ADDED, -1, sequence, sequence);
        }

        static Row of(RecordChange change, long sequence) {
            RecordChange.Value before = change.before();
            RecordChange.Value after = change.after();
            return new Row(
                    change.key(),
                    sequence,
                    change.kind(),
                    before == null ? -1 : before.sequence(),
                    after == null ? -1 : after.sequence(),
                    change.baseSequence());
        }

        boolean agreesWith(Row other) {
            return kind == other.kind && before == other.before && after == other.after;
        }

        @Override
        public String toString() {
            return KeyText.of(key) + " " + kind + (before < 0 ? "" : ", before: entry " + before)
                    + (after < 0 ? "" : ", after: entry " + after);
        }
    }

    /** The activity of some blocks, the newest entry first. */
    private final class Pages {
        private final ActivityRequest first;
        private @Nullable ActivityResult last;

        Pages(long from, long to, ActivityQuery query) {
            this.first = new ActivityRequest(after(from, null), after(to, null), query, null);
        }

        boolean hasNext() {
            return last == null || last.cursor() != null;
        }

        ActivityResult next() throws IOException {
            String cursor = last == null ? null : last.cursor();
            last = now.activity(new ActivityRequest(first.from(), first.to(), first.query(), cursor), id -> true);
            return last;
        }
    }

    PartAudit(Evidence.Part part, Store ledger, AuditFindings findings) throws IOException {
        this.part = part;
        this.ledger = ledger;
        this.findings = findings;
        this.table = part.beginning().selection().table();
        this.records = Answer.byKey(part.revisions());
        this.now = Task.await(ledger.read(ReadPoint.NOW));
        this.blocks = now.cut().height(0) + 1;
        EvidenceQuestion question = part.beginning().question();
        this.end = question == null || question.to() == null ? part.end() : bound(question.to());
        this.start = question == null || question.from() == null ? 1 : Math.min(end, bound(question.from()));
    }

    /** The number of the ledger's blocks at a moment. */
    private long bound(String moment) throws IOException {
        ReadPoint point = EvidenceQuestion.point(moment);
        Cut cut = point.cut();
        return cut != null
                ? cut.height(part.beginning().shard()) + 1
                : blocksAt(ledger, Objects.requireNonNull(point.micros()));
    }

    /** The number of a ledger's blocks at any time. Block 0 always counts. */
    static long blocksAt(Store ledger, long time) throws IOException {
        try {
            return Task.await(ledger.read(ReadPoint.NOW.time(time))).cut().height(0) + 1;
        } catch (NoSuchMomentException beforeBlock0OrInTheFuture) {
            StoreSnapshot now = Task.await(ledger.read(ReadPoint.NOW));
            Entry first = now.history(SystemTables.FORMAT, FeatureVersionTable.KEY, 0, 1, HISTORY_BYTES)
                    .revisions()
                    .get(0);
            return time < first.requirePlace().timestamp() ? 1 : now.cut().height(0) + 1;
        }
    }

    private static ReadPoint after(long blocks, @Nullable Long time) {
        return ReadPoint.NOW.dated(new Cut(List.of(blocks - 1)), time);
    }

    private ActivityQuery all(Kind... kinds) {
        return ActivityQuery.of(table, DiffQuery.of(table).only(kinds).keysOnly());
    }

    private String inShard() {
        return part.beginning().shards() == 1
                ? ""
                : " of shard " + part.beginning().shard();
    }

    /** The last block before the period. */
    long blockBefore() {
        return start - 1;
    }

    /** The last block that is compared. */
    long lastBlock() {
        return end - 1;
    }

    /** Whether the ledger has a block after the period. */
    boolean goesOn() {
        return blocks > end;
    }

    /**
     * Checks that the records of the part have all their entries of the period, and that its count is true.
     *
     * @return the present names of the period's authors, as far as the part names them
     */
    Map<String, String> compareEntries() throws IOException {
        Answer.Period period = part.period();

        Set<Long> shown = new HashSet<>();
        for (Evidence.Revision revision : part.revisions()) {
            shown.add(revision.entry().sequence());
            shown.add(sequenceOf(revision.erasure()));
        }
        Map<String, String> names = new HashMap<>();
        long writes = 0;
        for (Pages pages = new Pages(start, end, all()); pages.hasNext(); ) {
            ActivityResult result = pages.next();
            names.putAll(result.names());
            names.keySet().retainAll(part.names().keySet());
            for (ActivityPage.Row row : result.page().rows()) {
                byte[] key = row.change().key();
                boolean isWrite = row.change().kind() != Kind.ERASED;
                writes += isWrite ? 1 : 0;
                if (mustShow(key, isWrite) && !shown.contains(row.sequence())) {
                    findings.differs("the file lacks an entry of " + KeyText.of(key) + ": " + row.event());
                }
            }
        }
        Answer.Count count = period == null ? null : period.count();
        if (count != null && count.writes() != writes) {
            findings.differs("the count differs: table '" + table + "' has " + AuditFindings.count(writes, "write")
                    + " in the period, blocks " + start + " to " + lastBlock() + inShard()
                    + ", but the signers have counted " + count.writes() + " up to block " + (part.end() - 1));
        }
        return names;
    }

    /** Whether the part needs a write or an erasure of the period, also if that is no row. */
    private boolean mustShow(byte[] key, boolean isWrite) {
        EvidenceQuestion question = part.beginning().question();
        if (question == null) {
            // Whole histories may withhold a value in place of its erasure, and say so.
            return isWrite && part.beginning().selection().range().contains(key);
        }
        return switch (question.kind()) {
            case DIFF -> records.containsKey(key);
            case LOG -> isWrite && records.containsKey(key);
            case FIND -> false;
        };
    }

    private static long sequenceOf(@Nullable ProvedEntry entry) {
        return entry == null ? -1 : entry.sequence();
    }

    /**
     * Asks the question again, and compares the rows.
     *
     * @param rows those of the whole file
     * @param fromTime decides what had expired when the period began
     * @param toTime the same for its end
     * @param authorIsKnown false if the question names an author who may have had that name only then
     */
    void compareRows(EvidenceQuestion question, List<AnswerRow> rows, long fromTime, long toTime, boolean authorIsKnown)
            throws IOException {
        // An erased value meets no condition, and counts as a change of every field.
        boolean erasuresRemove = question.kind() == EvidenceQuestion.Kind.FIND
                || !question.text("where").isEmpty();
        boolean erasuresAdd = !question.text("changed_field").isEmpty();
        if (erasuresRemove || erasuresAdd) {
            findLaterErasures(question.range());
        }
        expect(question.kind(), rows);
        switch (question.kind()) {
            case DIFF -> askChanges(question.diff(), fromTime, toTime, erasuresAdd);
            case LOG -> askActivity(question.activity(), erasuresAdd);
            case FIND -> askHits(question.search(), question.range(), toTime);
        }
        for (Row row : unconfirmed.values()) {
            if (authorIsKnown && !(erasuresRemove && wasErasedLater(row))) {
                findings.differs("the file has a row that does not answer its question: " + row);
            }
        }
    }

    private void expect(EvidenceQuestion.Kind kind, List<AnswerRow> rows) {
        for (AnswerRow row : rows) {
            byte[] key = row.key();
            List<Evidence.Revision> history = records.get(key);
            if (history != null && (kind != EvidenceQuestion.Kind.FIND || row.kind() == Kind.ADDED)) {
                Row expected = new Row(
                        key,
                        kind == EvidenceQuestion.Kind.DIFF ? -1 : row.entry().sequence(),
                        row.kind(),
                        sequenceOf(row.before()),
                        sequenceOf(row.after()),
                        history.get(0).entry().sequence());
                unconfirmed.put(expected, expected);
            }
        }
    }

    private void askChanges(DiffQuery first, long fromTime, long toTime, boolean erasuresAdd) throws IOException {
        StoreSnapshot last = Task.await(ledger.read(after(end, toTime)));
        DiffQuery query = first;
        do {
            DiffPage page =
                    last.diff(after(start, Math.min(fromTime, toTime)), query).page();
            for (RecordChange change : page.changes()) {
                confirm(Row.of(change, -1), erasuresAdd);
            }
            query = query.after(page.next());
        } while (query.position() != null);
    }

    private void askActivity(ActivityQuery query, boolean erasuresAdd) throws IOException {
        for (Pages pages = new Pages(start, end, query); pages.hasNext(); ) {
            for (ActivityPage.Row row : pages.next().page().rows()) {
                confirm(Row.of(row.change(), row.sequence()), erasuresAdd);
            }
        }
    }

    private void askHits(Query first, KeyRange keys, long time) throws IOException {
        StoreSnapshot state = Task.await(ledger.read(after(end, time).sinceExpired(true)));
        // A server refuses a search without a limit.
        Query query = ledger instanceof LocalStore ? first : first.scanMax(Query.SCAN_MAX);
        do {
            SearchResultPage page = state.find(query, EntryDetail.KEY, () -> {});
            for (SearchResultPage.Hit hit : page.hits()) {
                if (keys.contains(hit.key())) {
                    confirm(Row.ofHit(hit.key(), hit.sequence()), false);
                }
            }
            query = query.after(page.next());
        } while (query.after() != null);
    }

    private void confirm(Row found, boolean erasuresAdd) throws IOException {
        Row shown = unconfirmed.remove(found);
        if (shown == null && !(erasuresAdd && wasErasedLater(found))) {
            findings.differs("the file lacks a row: " + found);
        } else if (shown != null && !shown.agreesWith(found)) {
            findings.differs("a row differs: expected " + found + "; found " + shown);
        }
    }

    /** Names the records that the filters can no longer read. Nobody can tell whether the file should have had them. */
    private void findLaterErasures(KeyRange keys) throws IOException {
        Set<String> named = new LinkedHashSet<>();
        long values = 0;
        for (Pages pages = new Pages(end, blocks, all(Kind.ERASED)); pages.hasNext(); ) {
            for (ActivityPage.Row row : pages.next().page().rows()) {
                firstLaterErasure = row.sequence();
                if (keys.contains(row.change().key())
                        && Objects.requireNonNull(row.change().before()).height() < end) {
                    if (values++ < NAMED_KEYS_MAX) {
                        named.add(KeyText.of(row.change().key()));
                    }
                }
            }
        }
        if (values > 0) {
            findings.note("not compared: whether " + String.join(", ", named)
                    + (values > NAMED_KEYS_MAX ? " and others" : "")
                    + " matched the filters. Erasures after block " + lastBlock() + inShard() + " have removed "
                    + AuditFindings.count(values, "value") + ", which is no forgery. 'log --kind erased' lists them");
        }
    }

    /** Whether a value that the filters read for a row was erased after the period. */
    private boolean wasErasedLater(Row row) throws IOException {
        for (long next = Math.max(0, row.oldest); next >= 0 && firstLaterErasure < Long.MAX_VALUE; ) {
            StoreSnapshot.History page = now.history(table, row.key, next, HISTORY_ENTRIES, HISTORY_BYTES);
            for (Entry entry : page.revisions()) {
                if (entry.requirePlace().height() >= end
                        || (row.sequence >= 0 && entry.revision().sequence() > row.sequence)) {
                    return false;
                }
                if (entry.revision().erasureSequence() >= firstLaterErasure) {
                    return true;
                }
            }
            next = page.next();
        }
        return false;
    }

    /** Tells of the writes that a question without an end would find today. */
    void reportLaterWrites() throws IOException {
        Pages pages = new Pages(end, blocks, all(Kind.ADDED, Kind.CHANGED, Kind.DELETED));
        long writes = 0;
        while (pages.hasNext() && writes < LATER_WRITES_MAX) {
            writes += pages.next().page().rows().size();
        }
        if (writes > 0) {
            findings.note("the file ends with block " + lastBlock() + inShard() + ", and table '" + table + "' has "
                    + (pages.hasNext() ? "at least " : "") + AuditFindings.count(writes, "later write")
                    + ". To see what has changed since, ask for a new file");
        }
    }
}
