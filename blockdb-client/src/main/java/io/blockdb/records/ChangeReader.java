package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.Key;
import io.blockdb.records.ChangeSource.Listed;
import io.blockdb.records.ChangeSource.Position;
import io.blockdb.service.ReadPoint;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of the changes of several selections, by a k-way merge of one {@link ChangeSource} for each. It holds
 * one page of each source in memory.
 *
 * <p>A cursor has the {@link Position} of the last listed change, and for each source the cursor of the page that was
 * being merged. The next call reads those pages again, and skips everything up to that position. So neither new writes
 * nor erasures shift the pages, and a change that two selections share is listed once.
 *
 * <p>Not thread-safe.
 */
final class ChangeReader<T> {
    /** The total length of the values at which a page ends, in bytes. */
    static final int PAGE_BYTES = 8 << 20;

    private static final int POSITION_FIELDS = 3;
    private static final Instant LATEST = Instant.parse("9999-01-01T00:00:00Z");

    private final List<Selection<T>> selections;
    private final ChangeQuery query;
    private final Backend ledger;
    private final PageWarnings warnings;
    private final List<ChangeSource<T>> sources = new ArrayList<>();
    private @Nullable Position last;

    ChangeReader(List<Selection<T>> selections, ChangeQuery query) {
        this.selections = selections;
        this.query = query;
        this.ledger = selections.get(0).ledger();
        this.warnings = new PageWarnings(ledger);
    }

    /** Converts a time to microseconds since the Unix epoch, rounded down, and limited to what a server accepts. */
    static long micros(Instant time) {
        Instant limited = time.isBefore(Instant.EPOCH) ? Instant.EPOCH : time.isAfter(LATEST) ? LATEST : time;
        return limited.getEpochSecond() * 1_000_000 + limited.getNano() / 1000;
    }

    /** Returns the last microsecond before a time. */
    private static ReadPoint before(Instant time) {
        return ReadPoint.NOW.time(micros(time.isAfter(Instant.EPOCH) ? time.minusNanos(1) : time));
    }

    ChangePage<T> read() {
        ReadCursor cursors = ReadCursor.of(
                selections, query.filters().authors(), query.filters().changedField());
        ReadPoint from = query.from() == null ? null : before(query.from());
        ReadPoint to = query.until() == null ? ReadPoint.NOW : before(query.until());
        open(cursors, new ChangeSource.Scope(from, to, query.filters(), ledger.shards(), warnings));
        warnings.addGaps(selections, from, to);
        SourceCommits commits = new SourceCommits(ledger);
        List<ChangePage.Entry<T>> changes = new ArrayList<>();
        long bytes = 0;
        ChangeSource<T> source;
        while ((source = next()) != null && changes.size() < query.filters().limit() && bytes < PAGE_BYTES) {
            Listed listed = source.remove();
            Records<T> records = source.selection().records();
            Key key = listed.key();
            String name = new String(key.bytes(), UTF_8);
            StoredVersion version = source.completed(key, listed.version());
            last = listed.position();
            if (!source.selection().shows(key.bytes(), version)) {
                continue;
            }
            StoredVersion older = listed.older() == null ? null : source.completed(key, listed.older());
            if (older != null && !source.selection().shows(key.bytes(), older)) {
                // The changed fields would reveal the values of the hidden version.
                older = null;
            }
            changes.add(new ChangePage.Entry<>(
                    key.table(),
                    name,
                    version.after(older, value -> records.decode(name, value)),
                    commits.of(key, listed.position())));
            bytes += version.size() + (older == null ? 0 : older.size());
        }
        return new ChangePage<>(changes, warnings.sentences(), source == null ? null : cursors.encode(state()));
    }

    private void open(ReadCursor cursors, ChangeSource.Scope scope) {
        List<String> fields = query.cursor() == null
                ? null
                : cursors.decode(query.cursor(), POSITION_FIELDS + selections.size(), POSITION_FIELDS);
        if (fields != null) {
            last = new Position(
                    Long.parseLong(fields.get(0)), Long.parseLong(fields.get(1)), Long.parseLong(fields.get(2)));
        }
        for (int i = 0; i < selections.size(); i++) {
            sources.add(new ChangeSource<>(
                    selections.get(i), scope, fields == null ? "" : fields.get(POSITION_FIELDS + i)));
        }
    }

    private List<String> state() {
        List<String> fields = new ArrayList<>();
        if (last != null) {
            fields.addAll(List.of("" + last.micros(), "" + last.shard(), "" + last.sequence()));
        }
        sources.forEach(source -> fields.add(source.state()));
        return fields;
    }

    /**
     * Returns the source that has the next change, or null if there is none. A source is read further only while it
     * might have that change, so a collection that rarely changes does not cause a scan of the whole ledger.
     */
    private @Nullable ChangeSource<T> next() {
        while (true) {
            ChangeSource<T> first = sources.stream()
                    .filter(source -> !source.hasEnded())
                    .min(Comparator.comparing(ChangeSource::bound))
                    .orElse(null);
            if (first == null) {
                return null;
            } else if (first.needsPage()) {
                first.readPage();
            } else if (last != null && first.bound().compareTo(last) <= 0) {
                Listed unused = first.remove();
            } else {
                return first;
            }
        }
    }
}
