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
 * Compares one ledger's section (part) of an evidence file with that ledger, for {@link EvidenceAudit}. It uses the
 * same queries as any client, and does not use the file writer's {@link AnswerSelector}. Its memory use grows with the
 * file, not with the size of the true result.
 *
 * <p>Threading: not thread-safe. An instance is used once.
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

    /**
     * The height of the period's first block, resolved from the ledger rather than taken from the file. {@link #end} is
     * the height after the period's last block.
     */
    private final long start;

    private final long end;

    /** The file's rows that the rerun query has not returned yet. */
    private final Map<Row, Row> unconfirmed = new TreeMap<>(
            Comparator.comparing(Row::key, Arrays::compareUnsigned).thenComparingLong(Row::sequence));

    /**
     * The sequence of the table's first erasure after the period; {@code Long.MAX_VALUE} if there is none, or none was
     * searched for.
     */
    private long firstLaterErasure = Long.MAX_VALUE;

    /**
     * A result row in a form in which the file and the ledger can be compared. Entries are identified by their
     * sequences, and -1 means none.
     *
     * @param sequence the entry that the row describes; -1 in a diff, which has one row for each key
     * @param oldest the oldest entry whose value a filter may have read for this row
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

    /** Pages through the table's activity log in a range of blocks, newest entry first. */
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

    /** Returns the ledger's block count at a point in time of the query. */
    private long bound(String moment) throws IOException {
        ReadPoint point = EvidenceQuestion.point(moment);
        Cut cut = point.cut();
        return cut != null
                ? cut.height(part.beginning().shard()) + 1
                : blocksAt(ledger, Objects.requireNonNull(point.micros()));
    }

    /**
     * Returns a ledger's block count at a time in microseconds since the Unix epoch. A time before block 0 yields 1,
     * and a future time the current count.
     */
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

    /** Returns the height of the last block before the period. */
    long blockBefore() {
        return start - 1;
    }

    /** Returns the height of the period's last block. */
    long lastBlock() {
        return end - 1;
    }

    /** Returns whether the ledger has a block after the period. */
    boolean goesOn() {
        return blocks > end;
    }

    /**
     * Checks that the file has all of the period's entries for the records that it shows, and that its signed count of
     * writes is correct.
     *
     * @return the current names of the period's authors by id, limited to the authors that the file names for this
     *     ledger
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

    /**
     * Returns whether the part must contain a write or erasure of this key in the period, even if it is not a row of
     * the result.
     */
    private boolean mustShow(byte[] key, boolean isWrite) {
        EvidenceQuestion question = part.beginning().question();
        if (question == null) {
            // A file of whole histories may omit an erasure, and then reports the value as withheld.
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
     * Reruns the query on the ledger, and compares the resulting rows with the file's.
     *
     * @param rows the rows of the whole file, from all its parts
     * @param fromTime the time at which expiry is evaluated for the start of the period, in microseconds since the Unix
     *     epoch
     * @param toTime the corresponding time for the end of the period
     * @param authorIsKnown false if the query filters on an author name that may have changed since. Extra rows in the
     *     file are then not reported
     */
    void compareRows(EvidenceQuestion question, List<AnswerRow> rows, long fromTime, long toTime, boolean authorIsKnown)
            throws IOException {
        // Later erasures can change the result: an erased value matches no condition, and counts as a change of every
        // field.
        boolean erasuresRemove = question.kind() == EvidenceQuestion.Kind.FIND
                || !question.text("where").isEmpty();
        boolean erasuresAdd = !question.text("changed_field").isEmpty();
        if (erasuresRemove || erasuresAdd) {
            findLaterErasures(question.range());
        }
        expect(question.kind(), rows);
        switch (question.kind()) {
            case DIFF -> rerunDiff(question.diff(), fromTime, toTime, erasuresAdd);
            case LOG -> rerunLog(question.activity(), erasuresAdd);
            case FIND -> rerunSearch(question.search(), question.range(), toTime);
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

    private void rerunDiff(DiffQuery first, long fromTime, long toTime, boolean erasuresAdd) throws IOException {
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

    private void rerunLog(ActivityQuery query, boolean erasuresAdd) throws IOException {
        for (Pages pages = new Pages(start, end, query); pages.hasNext(); ) {
            for (ActivityPage.Row row : pages.next().page().rows()) {
                confirm(Row.of(row.change(), row.sequence()), erasuresAdd);
            }
        }
    }

    private void rerunSearch(Query first, KeyRange keys, long time) throws IOException {
        StoreSnapshot state = Task.await(ledger.read(after(end, time).sinceExpired(true)));
        // A server rejects a search without a scan limit.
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

    /**
     * Finds the values that were erased after the period, and adds a note that names their records. The filters can no
     * longer read those values, so it is undecidable whether the records belong in the file.
     */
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

    /** Returns whether a value that the filters read for a row was erased after the period. */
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

    /** For an open-ended query, adds a note with the number of writes to the table since the end of the file. */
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
