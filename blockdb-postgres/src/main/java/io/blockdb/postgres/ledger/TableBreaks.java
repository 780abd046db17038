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
 * The times in which a table's changes may be missing, oldest first. Only the last break can lack its end. Apart from
 * {@link #withUndatedGap}, they follow from the table's states, so the states that release 0.4.0 has stored give the
 * earlier ones.
 */
record TableBreaks(List<Span> all) {

    /** Further ones join the oldest breaks, so that the record stays small. */
    private static final int COUNT_MAX = 100;

    static TableBreaks parse(byte @Nullable [] json) {
        return new TableBreaks(SourceRecords.decodeBreaks(json, 0));
    }

    byte[] toJson() {
        return SourceRecords.encodeBreaks(all);
    }

    /** Null if the ledger gets each change of a table in this state. */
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

    /** The breaks of a table that should be followed, but is not yet. */
    TableBreaks beforeLoad() {
        return all.isEmpty() ? new TableBreaks(List.of(new Span(Kind.LOAD, 0, 0, 0))) : this;
    }

    /**
     * The breaks once rows differ for no known reason. Nothing says since when, so the gap begins where the last break
     * has ended.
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
     * The breaks after a change of the state. A break begins at the last confirmed time, and not at its discovery. It
     * ends when a comparison has made the records whole again.
     *
     * @param confirmed the ledger has all changes of the source up to this time, except in tables that are in doubt
     */
    TableBreaks after(@Nullable TableState before, TableState next, long confirmed, long now) {
        List<Span> spans = new ArrayList<>(all);
        Kind kind = kindOf(next);
        if (spans.isEmpty()) {
            // Otherwise release 0.3.0 or another database has the earlier states.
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

    /** The stored breaks of a table, and those of the states that an older release has written since. */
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

    /** Null for the write of somebody else, which has stopped the follower until it was undone. */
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
     * The source's time that the follower had confirmed before it read beyond an LSN; at least 1. It bisects the
     * ledger's time. The LSNs of an earlier log can only make the result too early, and a break never begins before the
     * end of the last one.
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

    /** It has no fields if there was no position then. */
    private static ResponseFields positionAt(LedgerServer server, TableName positions, long time) throws IOException {
        StoreSnapshot then = Task.await(server.store().read(ReadPoint.NOW.time(time)));
        byte[] position =
                StoredRow.read(then, new RowKey(positions, Position.KEY)).value();
        return ResponseFields.parse(position == null ? "{}".getBytes(UTF_8) : position);
    }
}
