package io.blockdb.postgres.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.client.rows.JsonText;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.Report;
import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.SourceColumn;
import io.blockdb.postgres.ledger.LedgerTables;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.Takeover;
import io.blockdb.postgres.rows.ChangeStream;
import io.blockdb.postgres.rows.LogMessage;
import io.blockdb.postgres.setup.SchemaTables;
import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** How a follower is doing, as PostgreSQL and the ledger show it. It writes nothing, and reads no row. */
public final class FollowStatus implements Report {

    /** How long it looks for the oldest change that waits. */
    private static final Duration PEEK_TIME = Duration.ofSeconds(5);

    /** A follower that is further behind is not in order. The alert has the same limit. */
    private static final long LAG_SECONDS_MAX = 300;

    private final ConnectorName name;
    private final Position position;
    private final FollowState state;
    private final long writtenMicros;
    private final boolean running;
    private final Source.@Nullable Slot slot;
    private final long lagBytes;

    /** The age of the oldest change that the ledger lacks; 0 if it lacks none, and null if that is unknown. */
    private final @Nullable Long lagSeconds;

    /** What stops the follower, one of its comparisons or a trigger until a person acts. */
    private final List<String> problems = new ArrayList<>();

    private final SchemaTables.Unfollowed unfollowed;

    public FollowStatus(Source source, LedgerServer server) throws IOException, SQLException {
        name = source.name();
        StoreSnapshot moment = LedgerTables.fixedMoment(server);
        Position stored = Position.read(moment, name.position());
        Entry entry = moment.get(name.position(), Position.KEY.getBytes(UTF_8), EntryDetail.PLACE);
        if (stored == null || entry == null) {
            throw new UsageException("no connector with the name '" + name.text() + "' has written to this ledger");
        }
        position = stored;
        state = stored.state().legacy() ? Takeover.convert(source, stored.state()) : stored.state();
        writtenMicros = entry.requirePlace().timestamp();
        running = source.isFollowerRunning();
        slot = source.slot();
        long end = source.endOfLog();
        lagBytes = stored.lsn() == 0 ? 0 : Math.max(0, end - stored.lsn());
        FollowException lost = stored.lsn() == 0 ? null : findLostLog(source, server);
        boolean hasLog = stored.lsn() != 0 && lost == null;
        if (lost != null) {
            problems.add(lost.withStatements());
        } else if (hasLog) {
            noteGaps(source);
        }
        lagSeconds = hasLog ? peek(source, end) : null;
        for (TableName table : state.doubted()) {
            Doubt doubt = state.table(table).doubt();
            if (doubt != null && !doubt.halt().isEmpty()) {
                problems.add("the comparison of " + table + " is halted: " + doubt.halt());
            }
        }
        new AuthorTrigger(source)
                .problems(state.oidsWithTrigger())
                .forEach(each -> problems.add(each.withStatements()));
        unfollowed = new SchemaTables(source).survey(state);
    }

    /** Why the slot does not continue the ledger; null if it does. */
    private @Nullable FollowException findLostLog(Source source, LedgerServer server) throws IOException, SQLException {
        // A running follower moves both. Its slot is never ahead of a position that was read after it.
        Position later = Position.read(LedgerTables.fixedMoment(server), name.position());
        try {
            source.requireHistory(source.identity(), position.state().identity(), position.lsn());
            source.requireSlot(name.inSource(), Long.MAX_VALUE);
            new Publication(source).requireSame(state.publication());
            if (slot != null && later != null && slot.confirmed() > later.lsn()) {
                source.requireSlot(name.inSource(), later.lsn());
            }
            return null;
        } catch (FollowException e) {
            return e;
        }
    }

    /** Adds a problem for each gap that the catalog shows. */
    private void noteGaps(Source source) throws IOException, SQLException {
        MigrationWatcher.findGaps(state, state.followed(), new SourceCatalog(source).read(state.oids(state.followed())))
                .values()
                .stream()
                .distinct()
                .forEach(gap -> problems.add(FollowException.needsRepair(gap).withStatements()));
    }

    /**
     * Reads a copy of the slot up to the first change that the ledger lacks. Bytes alone do not tell whether one waits,
     * because the log also has other tables and databases.
     */
    private @Nullable Long peek(Source source, long end) throws IOException, SQLException {
        long now = Long.parseLong(source.sql().value("SELECT (extract(epoch FROM now()) * 1000000)::int8"));
        String copy = Source.temporarySlotName();
        try (SqlSession replication = source.connectForReplication()) {
            replication.execute(
                    "SELECT pg_copy_logical_replication_slot('" + name.inSource() + "', '" + copy + "', true)");
            try (ChangeStream stream = new ChangeStream(replication, copy, name)) {
                LogMessage.Begin begin = Position.NO_TRANSACTION;
                for (Interval patience = new Interval(PEEK_TIME); !patience.isDue(); ) {
                    LogMessage message = stream.poll(100);
                    if (message instanceof LogMessage.Begin next) {
                        begin = next;
                    }
                    if (begin.lsn() >= end || (message instanceof LogMessage.Keepalive idle && idle.lsn() >= end)) {
                        return 0L;
                    } else if (begin.lsn() >= position.lsn()
                            && (message instanceof LogMessage.Change || message instanceof LogMessage.Truncate)) {
                        return Math.max(1, (now - begin.micros()) / 1_000_000);
                    }
                }
                return null;
            }
        } catch (SQLException e) {
            // No slot or connection is spare, or the slot is just moving. The rest of the status is still worth having.
            if (String.valueOf(e.getSQLState()).matches("5[35]...")) {
                return null;
            }
            throw e;
        }
    }

    /** Whether it runs, keeps pace, and needs nobody. */
    @Override
    public boolean passed() {
        return running
                && !isBehind()
                && problems.isEmpty()
                && unfollowed.waiting().isEmpty();
    }

    private boolean isBehind() {
        return lagSeconds != null && lagSeconds > LAG_SECONDS_MAX;
    }

    /** @param released whether to name each cause as the ledger and the JSON do */
    private List<String> doubts(boolean released) {
        List<String> doubts = new ArrayList<>();
        state.tables().forEach((table, known) -> {
            Doubt doubt = known.doubt();
            if (doubt != null) {
                boolean loading = !released && doubt.cause() == Doubt.Cause.COPY;
                doubts.add(table + ": " + (loading ? "initial load" : doubt.cause().text)
                        + (doubt.since() == 0 ? "" : ", after " + TimeText.of(doubt.since())));
            }
        });
        return doubts;
    }

    private List<String> choices() {
        List<String> choices = new ArrayList<>();
        for (TableName table : state.followed()) {
            ColumnChoice choice = state.table(table).choice();
            List<String> hidden = state.table(table).definition().numberedColumns().stream()
                    .filter(choice::hides)
                    .map(SourceColumn::name)
                    .toList();
            if (!hidden.isEmpty()) {
                choices.add(
                        table + ": " + String.join(", ", hidden) + (choice.hashesKeys() ? "; keys are hashed" : ""));
            }
        }
        return choices;
    }

    @Override
    public String summary() {
        return (passed() ? "✓" : "✗") + " The connector '" + name.text() + "' "
                + (!running
                        ? "is not running"
                        : passed()
                                ? "is running"
                                : isBehind() ? "is running, but is behind" : "is running, but needs you");
    }

    @Override
    public List<String> details() {
        List<String> lines = new ArrayList<>();
        problems.forEach(problem -> lines.add("Problem: " + problem));
        lines.add("Lag: "
                + (lagSeconds == null
                        ? "unknown"
                        : lagSeconds == 0 ? "no change waits" : CountFormat.format(lagSeconds) + " s")
                + ", " + Sizes.format(lagBytes) + " of WAL");
        lines.add("Last write to the ledger: " + TimeText.of(writtenMicros));
        if (slot != null && !slot.lost()) {
            Long safe = slot.safe();
            lines.add("WAL kept: " + Sizes.format(slot.retained())
                    + (safe == null ? ", without a limit" : ", room for " + Sizes.format(Math.max(0, safe))));
        }
        lines.add("Followed: " + CountFormat.format(state.followed().size(), "table")
                + (state.schemas().isEmpty() ? "" : ", and new ones in " + String.join(", ", state.schemas())));
        if (state.has(FollowOption.AUTHORS)) {
            lines.add("Authors: named by a trigger");
        }
        choices().forEach(choice -> lines.add("Left out: " + choice));
        doubts(false).forEach(doubt -> lines.add("In doubt: " + doubt));
        unfollowed.waiting().forEach(table -> lines.add("Waiting: " + table));
        if (!unfollowed.others().isEmpty()) {
            lines.add("Not followed: " + unfollowed.someOthers());
        }
        return lines;
    }

    public void writeJson(JsonGenerator json) throws IOException {
        json.writeBooleanField("in_order", passed());
        json.writeBooleanField("follower_running", running);
        json.writeStringField("lsn", Source.lsnText(position.lsn()));
        write(json, "lag_seconds", lagSeconds);
        json.writeNumberField("lag_bytes", lagBytes);
        json.writeStringField("last_write", TimeText.of(writtenMicros));
        write(json, "retained_bytes", slot == null ? null : Long.valueOf(slot.retained()));
        write(json, "slot_room_bytes", slot == null ? null : slot.safe());
        JsonText.writeStrings(json, "problems", problems);
        JsonText.writeStrings(json, "schemas", List.copyOf(state.schemas()));
        JsonText.writeStrings(
                json,
                "followed",
                state.followed().stream().map(TableName::toString).toList());
        JsonText.writeStrings(json, "left_out", choices());
        JsonText.writeStrings(json, "in_doubt", doubts(true));
        JsonText.writeStrings(json, "waiting", unfollowed.waiting());
        JsonText.writeStrings(json, "not_followed", unfollowed.others());
    }

    private static void write(JsonGenerator json, String field, @Nullable Long number) throws IOException {
        if (number == null) {
            json.writeNullField(field);
        } else {
            json.writeNumberField(field, number);
        }
    }
}
