package io.blockdb.postgres.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.Source;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording.Kind;
import io.blockdb.service.Recording.Span;
import io.blockdb.service.SourceRecords;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The recording gaps (<i>breaks</i>) of one table: the intervals in which its changes may be missing, oldest first.
 * Only the last gap can be open-ended. Except for {@link #withUndatedGap}, gaps are derived from the table's successive
 * states, so earlier gaps can be reconstructed from the states that release 0.4.0 stored.
 */
record TableBreaks(List<Span> all) {

    /**
     * The maximum number of gaps stored for a table. Beyond that, the oldest gaps after the first are merged, so that
     * the record stays small.
     */
    private static final int COUNT_MAX = 100;

    static TableBreaks parse(byte @Nullable [] json) {
        return new TableBreaks(SourceRecords.decodeBreaks(json, 0));
    }

    byte[] toJson() {
        return SourceRecords.encodeBreaks(all);
    }

    /** Returns the kind of recording gap that a table in this state has, or null if the ledger gets all its changes. */
    private static @Nullable Kind kindOf(TableState state) {
        Doubt doubt = state.doubt();
        if (state.status() != TableState.Status.FOLLOWED) {
            return Kind.WAITING;
        } else if (doubt == null) {
            return null;
        }
        return switch (doubt.cause()) {
            case COPY -> Kind.LOAD;
            case GAP -> Kind.GAP;
            case UNCERTAIN, MIGRATION, COLUMNS, REPAIR -> doubt.halt().isEmpty() ? null : Kind.WAITING;
        };
    }

    /**
     * Returns the gaps for a table that should be captured, but has not been added yet: these gaps, or if there are
     * none, one open-ended gap for the initial load.
     */
    TableBreaks beforeLoad() {
        return all.isEmpty() ? new TableBreaks(List.of(new Span(Kind.LOAD, 0, 0, 0))) : this;
    }

    /**
     * Returns these gaps plus an open-ended one, for rows that differ from their records for no known reason. The start
     * is unknown, so the new gap begins where the last one ended. If the last gap is still open-ended, nothing is
     * added.
     */
    TableBreaks withUndatedGap() {
        Span last = all.isEmpty() ? null : all.get(all.size() - 1);
        if (last != null && last.lasts()) {
            return this;
        }
        List<Span> spans = new ArrayList<>(all);
        spans.add(new Span(Kind.GAP, last == null ? 0 : last.until(), 0, 0));
        return new TableBreaks(spans);
    }

    /**
     * Returns the gaps after a change of the table's state. A gap begins at the last time the table was known to be in
     * sync, not at its discovery. It ends when a comparison has resynchronised the records.
     *
     * @param confirmed the source time up to which the ledger has all changes, except in tables that are in doubt, in
     *     microseconds since the epoch
     * @param now the time at which an open gap ends, if it does
     */
    TableBreaks after(@Nullable TableState before, TableState next, long confirmed, long now) {
        List<Span> spans = new ArrayList<>(all);
        Kind kind = kindOf(next);
        if (spans.isEmpty()) {
            // The first gap is normally the initial load. If the table was loaded earlier, by release 0.3.0 or into
            // another database, nothing confirms that its history is complete.
            spans.add(new Span(kind == Kind.LOAD || !next.wasPublished() ? Kind.LOAD : Kind.UNCONFIRMED, 0, 0, 0));
        }
        Span last = spans.get(spans.size() - 1);
        if (last.lasts() && kind == null && next.doubt() == null) {
            spans.set(spans.size() - 1, last.endedAt(now));
        } else if (!last.lasts() && kind != null) {
            Doubt earlier = before == null ? null : before.doubt();
            long from = earlier == null ? confirmed : Math.min(confirmed, earlier.since());
            spans.add(new Span(kind, Math.max(from, last.until()), 0, 0));
        }
        if (spans.size() > COUNT_MAX) {
            long until = spans.remove(2).until();
            spans.set(1, spans.get(1).endedAt(until));
        }
        return new TableBreaks(spans);
    }

    /** Returns a table's stored gaps, plus those implied by the states that an older release has written since. */
    static TableBreaks derive(LedgerServer server, TableName positions, TableName table) throws IOException {
        Entry stored =
                server.now().get(positions, (SourceRecords.BREAKS_PREFIX + table).getBytes(UTF_8), EntryDetail.PLACE);
        TableBreaks breaks = parse(stored == null ? null : stored.revision().value());
        long known = stored == null ? 0 : stored.requirePlace().timestamp();
        byte[] key = (Position.TABLE_PREFIX + table).getBytes(UTF_8);
        TableState before = null;
        for (long next = 0; next >= 0; ) {
            StoreSnapshot.History page = server.now().history(positions, key, next, Integer.MAX_VALUE, Part.WEIGHT_MAX);
            for (Entry entry : page.revisions()) {
                TableState state = stateIn(entry);
                long time = entry.requirePlace().timestamp();
                if (state != null && time > known) {
                    boolean begins = before != null && kindOf(before) == null && kindOf(state) != null;
                    breaks = breaks.after(before, state, begins ? confirmedAt(server, positions, time) : 0, time);
                }
                before = state;
            }
            next = page.next();
        }
        return breaks;
    }

    /**
     * Parses the table state in an entry, or returns null if the entry has no valid state. Such an entry comes from
     * another client, and stopped the connector until the state was put back.
     */
    private static @Nullable TableState stateIn(Entry entry) {
        byte[] json = entry.revision().value();
        try {
            return json == null ? null : TableState.parse(ResponseFields.parse(json));
        } catch (IOException | IllegalArgumentException foreign) {
            return null;
        }
    }

    private static long confirmedAt(LedgerServer server, TableName positions, long time) throws IOException {
        return Position.checkedBefore(positionAt(server, positions, time).number("latest", 0));
    }

    /**
     * Returns the watermark that the connector had recorded before it read past an LSN, in microseconds since the epoch
     * and at least 1. It uses binary search over ledger time. Stored LSNs from an earlier WAL history can mislead the
     * search, but only towards an earlier result. That is harmless, because a recording gap never begins before the
     * previous gap ends.
     */
    static long reachedAt(LedgerServer server, TableName positions, long lsn) throws IOException {
        byte[] key = Position.KEY.getBytes(UTF_8);
        StoreSnapshot now = server.now();
        long before = now.history(positions, key, 0, 1, Part.WEIGHT_MAX)
                .revisions()
                .get(0)
                .requirePlace()
                .timestamp();
        long beyond = Objects.requireNonNull(now.get(positions, key, EntryDetail.PLACE))
                .requirePlace()
                .timestamp();
        while (beyond - before > 1) {
            long middle = (before + beyond) >>> 1;
            ResponseFields position = positionAt(server, positions, middle);
            if (position.has("lsn") && Source.lsn(position.text("lsn")) > lsn) {
                beyond = middle;
            } else {
                before = middle;
            }
        }
        ResponseFields last = positionAt(server, positions, before);
        return Math.max(1, last.number("reached", Position.checkedBefore(last.number("latest", 0))));
    }

    /**
     * Returns the connector's position at a ledger time, as JSON. The object is empty if there was no position then.
     */
    private static ResponseFields positionAt(LedgerServer server, TableName positions, long time) throws IOException {
        StoreSnapshot then = Task.await(server.store().read(ReadPoint.NOW.time(time)));
        byte[] position =
                StoredRow.read(then, new RowKey(positions, Position.KEY)).value();
        return ResponseFields.parse(position == null ? "{}".getBytes(UTF_8) : position);
    }
}
