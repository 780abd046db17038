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

/**
 * Implements {@code follow --status}: reports a connector's health and replication lag from PostgreSQL's catalog and
 * the ledger. It writes nothing, and reads no captured table.
 */
public final class FollowStatus implements Report {

    /** The time limit for finding the oldest unrecorded change in the WAL. */
    private static final Duration PEEK_TIME = Duration.ofSeconds(5);

    /**
     * The replication lag above which the connector is reported as unhealthy. The Prometheus alert has the same
     * threshold.
     */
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

    /** The problems that block the connector, a table comparison or an author trigger until an operator intervenes. */
    private final List<String> problems = new ArrayList<>();

    private final SchemaTables.Unfollowed unfollowed;

    public FollowStatus(Source source, LedgerServer server) throws IOException, SQLException {
        name = source.name();
        StoreSnapshot snapshot = LedgerTables.fixedMoment(server);
        Position stored = Position.read(snapshot, name.position());
        Entry entry = snapshot.get(name.position(), Position.KEY.getBytes(UTF_8), EntryDetail.PLACE);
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
        lagSeconds = hasLog ? measureLagSeconds(source, end) : null;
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

    /** Returns why the replication slot cannot resume at the ledger's position, or null if it can. */
    private @Nullable FollowException findLostLog(Source source, LedgerServer server) throws IOException, SQLException {
        // Reread the position now that the slot has been read. A running connector advances both, so the slot could
        // seem to be ahead of a position that was read earlier.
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

    /** Adds a problem for each recording gap that a change of the publication has caused. */
    private void noteGaps(Source source) throws IOException, SQLException {
        MigrationWatcher.findGaps(state, state.followed(), new SourceCatalog(source).read(state.oids(state.followed())))
                .values()
                .stream()
                .distinct()
                .forEach(gap -> problems.add(FollowException.needsRepair(gap).withStatements()));
    }

    /**
     * Returns the age in seconds of the oldest change that the ledger lacks: 0 if there is none before the LSN
     * {@code end}, and null if unknown. It streams from a temporary copy of the slot. The lag in bytes cannot show
     * whether a change is pending, because the WAL also covers other tables and databases.
     */
    private @Nullable Long measureLagSeconds(Source source, long end) throws IOException, SQLException {
        long now = Long.parseLong(source.sql().value("SELECT (extract(epoch FROM now()) * 1000000)::int8"));
        String copy = Source.temporarySlotName();
        try (SqlSession replication = source.connectForReplication()) {
            replication.execute(
                    "SELECT pg_copy_logical_replication_slot('" + name.inSource() + "', '" + copy + "', true)");
            try (ChangeStream stream = new ChangeStream(replication, copy, name)) {
                LogMessage.Begin begin = Position.NO_TRANSACTION;
                for (Interval timeout = new Interval(PEEK_TIME); !timeout.isDue(); ) {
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
            // No replication slot or connection is free, or the slot is advancing right now. Report the rest of the
            // status without the lag.
            if (String.valueOf(e.getSQLState()).matches("5[35]...")) {
                return null;
            }
            throw e;
        }
    }

    /** Returns whether the connector is running, is keeping up, and needs no intervention. */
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

    /**
     * Returns one line for each table in doubt, with the cause.
     *
     * @param storedWording whether to word each cause as the ledger and the JSON output do: "first copy" instead of
     *     "initial load"
     */
    private List<String> doubts(boolean storedWording) {
        List<String> doubts = new ArrayList<>();
        state.tables().forEach((table, known) -> {
            Doubt doubt = known.doubt();
            if (doubt != null) {
                boolean loading = !storedWording && doubt.cause() == Doubt.Cause.COPY;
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
