package io.blockdb.evidence;

import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import java.io.IOException;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Runs the query of an evidence file on one ledger, and collects the entries that the file needs to show the result. It
 * fails early, as soon as a lower bound on their size exceeds the limit.
 *
 * <p>Threading: not thread-safe. An instance is used once.
 */
final class AnswerSelector {
    private static final int HISTORY_ENTRIES = 1000;
    private static final int HISTORY_BYTES = 1 << 20;

    /**
     * A generous estimate of a receipt's size in bytes. {@link #STATE_BYTES} is the same for a state proof. Both err on
     * the high side, so that the shorter period which {@link #laterStart} suggests fits into a file.
     */
    private static final int RECEIPT_BYTES = 4 << 10;

    private static final int STATE_BYTES = 16 << 10;

    /** The keys of the records that the query selects. */
    final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

    /** The entries of the selected records that the file must contain, as a map from sequence to key. */
    final NavigableMap<Long, byte[]> keysBySequence = new TreeMap<>();

    /** For a log query, the sequences of the writes and erasures that match. */
    final NavigableSet<Long> listed = new TreeSet<>();

    private final AnswerRequest request;
    private final EvidenceQuestion question;
    private final Snapshot from;
    private final Snapshot to;
    private long bytesLeft;

    AnswerSelector(BlockDb db, AnswerRequest request, long start, long end, int bytesMax) throws IOException {
        this.request = request;
        this.question = request.question();
        this.from = db.snapshotAt(start - 1).dated(request.fromTime());
        this.to = db.snapshotAt(end - 1).dated(request.toTime());
        this.bytesLeft = bytesMax;
    }

    void select() throws IOException {
        switch (question.kind()) {
            case DIFF -> selectChanges();
            case LOG -> selectActivity();
            case FIND -> selectHits();
        }
    }

    /** Returns the sequences of the selected entries that lie in the period. */
    NavigableSet<Long> writes() {
        return keysBySequence.navigableKeySet().tailSet(from.sequence(), true);
    }

    private void selectChanges() throws IOException {
        DiffQuery query = question.diff().by(request.authors());
        do {
            DiffPage page = to.diff(from, query);
            for (RecordChange change : page.changes()) {
                addRecord(change);
            }
            query = query.after(page.next());
        } while (query.position() != null);
    }

    private void selectActivity() throws IOException {
        ActivityQuery query = question.activity().by(request.authors());
        for (long remaining = Long.MAX_VALUE; remaining > 0; ) {
            ActivityPage page = to.activity(from, query, remaining);
            for (ActivityPage.Row row : page.rows()) {
                listed.add(row.sequence());
                addRecord(row.change());
            }
            remaining = page.remaining();
        }
    }

    private void selectHits() throws IOException {
        // Evaluate expiry at a time that the file records, so that rerunning the query later gives the same result.
        Snapshot state = (question.text("since_expired").isEmpty() ? to.dated(request.made()) : to).withSinceExpired();
        Query query = question.search();
        KeyRange range = question.range();
        do {
            Hits page = state.search(query);
            for (Hits.Hit hit : page.hits()) {
                if (range.contains(hit.key())) {
                    keys.add(hit.key());
                    addEntry(hit.sequence(), hit.key(), 0);
                }
            }
            query = query.after(page.next());
        } while (query.after() != null);
    }

    private void addRecord(RecordChange change) throws IOException {
        byte[] key = change.key();
        if (keys.add(key)) {
            long before = Math.max(0, from.newestSequence(question.table(), key));
            // The change's events name the older entries that were erased in the period. If the list of events is
            // truncated, scan the key's whole history for those entries.
            for (long next = change.eventCount() > change.events().size() ? 0 : before; next >= 0; ) {
                HistoryPage page = to.history(question.table(), key, next, HISTORY_ENTRIES, HISTORY_BYTES);
                for (Revision entry : page.revisions()) {
                    byte[] value = request.rights().values() ? entry.value() : null;
                    long erasure = entry.erasureSequence();
                    if (entry.sequence() >= before || (erasure >= from.sequence() && erasure < to.sequence())) {
                        addEntry(entry.sequence(), key, value == null ? 0 : value.length);
                    }
                }
                next = page.next();
            }
        }
        change.events().forEach(event -> addEntry(event.sequence(), key, 0));
    }

    private void addEntry(long sequence, byte[] key, int valueLength) {
        bytesLeft -= keysBySequence.put(sequence, key) == null
                ? EvidenceWriter.REVISION_BYTES_MIN + key.length + valueLength
                : 0;
        if (bytesLeft < 0) {
            throw EvidenceLineBuffer.tooLarge();
        }
    }

    /**
     * Suggests a later start time for a period that is too large, such that the rest of the period is estimated to fit
     * into {@code bytesMax}. Returns microseconds since the Unix epoch, or null if no later start helps, as when even
     * the newest writes alone are too large.
     *
     * @param states the number of state proofs that each record needs
     */
    @Nullable
    Long laterStart(long bytesMax, int states) throws IOException {
        ActivityQuery all = ActivityQuery.of(
                question.table(), DiffQuery.of(question.table()).keysOnly());
        long bytes = 0;
        long newest = 0;
        for (long remaining = Long.MAX_VALUE; remaining > 0; ) {
            ActivityPage page = to.activity(from, all, remaining);
            for (ActivityPage.Row row : page.rows()) {
                long time = row.event().timestamp();
                newest = Math.max(newest, time);
                // A row has up to two receipts, each with its key three times. Escapes make a value longer.
                bytes += 2 * (RECEIPT_BYTES + 4L * row.change().key().length) + (long) states * STATE_BYTES;
                bytes += 2
                        * row.change().values().stream()
                                .mapToLong(RecordChange.Value::length)
                                .sum();
                if (bytes > bytesMax) {
                    return time < newest ? time : null;
                }
            }
            remaining = page.remaining();
        }
        return null;
    }
}
