package io.blockdb.postgres.check;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.client.rows.JsonText;
import io.blockdb.postgres.Report;
import io.blockdb.postgres.compare.TableComparison.Outcome;
import io.blockdb.postgres.ledger.LedgerOverlay;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.setup.SchemaTables;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** The result of {@code follow --check}: the rows that differ from their records, and what could not be compared. */
public final class CheckReport implements Report {

    /** The maximum number of keys listed for each comparison outcome. */
    private static final int LISTED_MAX = 100;

    private final Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
    private final Map<RowKey, Outcome> listed = new LinkedHashMap<>();
    private final List<String> gaps;
    private final FollowState state;
    private final Map<TableName, SourceTable> tables;
    private final long lsn;
    private final long changesFromWal;
    private final long lastCommit;
    private final boolean connectorRunning;
    private final SchemaTables.Unfollowed unfollowed;
    private final List<FollowException> triggerProblems;
    private boolean caughtUp;

    /**
     * Creates a report without any compared rows.
     *
     * @param lsn the LSN at which rows and records are compared
     * @param overlay the ledger's state, plus the changes that the check read from the WAL because the ledger lacked
     *     them
     */
    CheckReport(
            Map<TableName, SourceTable> tables,
            List<String> gaps,
            long lsn,
            LedgerOverlay overlay,
            boolean connectorRunning,
            SchemaTables.Unfollowed unfollowed,
            List<FollowException> triggerProblems) {
        this.triggerProblems = triggerProblems;
        this.unfollowed = unfollowed;
        state = overlay.state();
        this.tables = tables;
        this.gaps = gaps;
        this.lsn = lsn;
        changesFromWal = overlay.changes();
        lastCommit = overlay.lastCommit();
        this.connectorRunning = connectorRunning;
    }

    void add(Outcome outcome, RowKey key) {
        if (counts.merge(outcome, 1L, Long::sum) <= LISTED_MAX && (outcome.differs() || outcome == Outcome.ERASED)) {
            listed.put(state.table(key.table()).events() ? key.inSource() : key, outcome);
        }
    }

    private long count(Outcome... outcomes) {
        return Stream.of(outcomes)
                .mapToLong(outcome -> counts.getOrDefault(outcome, 0L))
                .sum();
    }

    private long differences() {
        return count(Outcome.CHANGED, Outcome.MISSING, Outcome.EXTRA);
    }

    void ledgerReached(Position position) {
        caughtUp = position.lsn() > lastCommit && position.state().epoch() == state.epoch();
    }

    boolean isBehind() {
        return changesFromWal > 0 && !caughtUp;
    }

    @Override
    public boolean passed() {
        return differences() == 0 && gaps.isEmpty() && !isBehind() && triggerProblems.isEmpty();
    }

    private boolean hasChangedEvent() {
        return listed.entrySet().stream()
                .anyMatch(row -> row.getValue() == Outcome.CHANGED
                        && state.table(row.getKey().table()).events());
    }

    private List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        gaps.forEach(gap -> remarks.add("Unrecorded gap: " + gap));
        if (isBehind()) {
            remarks.add("The check took " + CountFormat.format(changesFromWal, "change") + " from PostgreSQL's log"
                    + (connectorRunning ? ". The connector is making no progress" : ". The connector is not running"));
        }
        state.doubted().stream()
                .filter(tables::containsKey)
                .forEach(name -> remarks.add("The connector has yet to compare " + name));
        unfollowed.waiting().forEach(table -> remarks.add("Waiting: " + table));
        if (!unfollowed.others().isEmpty()) {
            remarks.add("Not followed: " + unfollowed.someOthers());
        }
        triggerProblems.forEach(problem -> remarks.add("Authors may be missing: " + problem.withStatements()));
        if (hasChangedEvent()) {
            remarks.add("No repair changes an event. It records the row as a further event under that key,"
                    + " even if only a migration or an update has changed it");
        }
        if (count(Outcome.HASHED) > 0) {
            remarks.add(
                    "Compared by their hashes: large columns of " + CountFormat.format(count(Outcome.HASHED), "row"));
        }
        state.incidents().forEach(incident -> remarks.add("Recorded " + incident));
        if (state.incidents().size() == FollowState.INCIDENTS_MAX) {
            remarks.add("The table of transactions may have older gaps and repairs");
        }
        return remarks;
    }

    private List<String> unchecked() {
        List<String> parts = new ArrayList<>();
        state.followed().stream()
                .filter(name -> !tables.containsKey(name))
                .forEach(name -> parts.add("the table " + name));
        tables.values().stream()
                .filter(table -> !table.omitted().isEmpty())
                .forEach(table -> parts.add("the generated columns " + table.omitted() + " of " + table.name()));
        tables.keySet().stream()
                .filter(name -> !state.table(name).choice().isAll())
                .forEach(name -> parts.add("the columns of " + name + " that are left out"));
        if (count(Outcome.DELETED_EVENT) > 0) {
            parts.add(CountFormat.format(count(Outcome.DELETED_EVENT), "event") + " that only the ledger has");
        }
        if (count(Outcome.OLDER_EVENT) > 0) {
            parts.add("added and dropped columns of " + CountFormat.format(count(Outcome.OLDER_EVENT), "event"));
        }
        if (changesFromWal > 0) {
            parts.add("the records of the changes that were taken from the log");
        }
        parts.add("edits that were undone or overwritten since, and the ledger's signatures");
        return parts;
    }

    @Override
    public String summary() {
        long erased = count(Outcome.ERASED);
        if (passed()) {
            return "✓ The ledger matches PostgreSQL at " + Source.lsnText(lsn) + ": "
                    + CountFormat.format(count(Outcome.EQUAL, Outcome.HASHED, Outcome.OLDER_EVENT), "row") + " in "
                    + CountFormat.format(tables.size(), "table")
                    + (erased == 0 ? "" : ", except for " + CountFormat.format(erased, "erased row"))
                    + (changesFromWal == 0
                            ? ""
                            : ". The check took " + CountFormat.format(changesFromWal, "change")
                                    + " from the log, which the connector has recorded since");
        } else if (differences() == 0 && gaps.isEmpty()) {
            return isBehind()
                    ? "✗ The ledger is behind, and otherwise matches. Let the connector catch up"
                    : "✗ The rows match, but changes may lack their authors. Run follow with --authors, or let an admin correct the trigger";
        } else if (differences() == 0) {
            return "✗ The rows match, but the history may lack changes. --repair records that";
        } else {
            return "✗ The ledger differs from PostgreSQL in " + CountFormat.format(differences(), "row")
                    + ". --repair writes what PostgreSQL has";
        }
    }

    @Override
    public List<String> details() {
        long erased = count(Outcome.ERASED);
        List<String> lines = new ArrayList<>();
        listed.forEach((key, outcome) -> lines.add(word(outcome) + ": " + key));
        if (differences() + erased > listed.size()) {
            lines.add("and " + CountFormat.format(differences() + erased - listed.size()) + " more");
        }
        lines.addAll(remarks());
        unchecked().forEach(part -> lines.add("Not checked: " + part));
        return lines;
    }

    public void writeJson(JsonGenerator json) throws IOException {
        json.writeBooleanField("matches", passed());
        json.writeStringField("lsn", Source.lsnText(lsn));
        json.writeBooleanField("behind", isBehind());
        json.writeNumberField("taken_from_log", changesFromWal);
        json.writeBooleanField("follower_running", connectorRunning);
        for (Outcome outcome : Outcome.values()) {
            json.writeNumberField(word(outcome), count(outcome));
        }
        json.writeArrayFieldStart("rows");
        for (Map.Entry<RowKey, Outcome> row : listed.entrySet()) {
            json.writeStartObject();
            json.writeStringField("finding", word(row.getValue()));
            json.writeStringField("table", row.getKey().table().toString());
            json.writeStringField("key", row.getKey().text());
            json.writeEndObject();
        }
        json.writeEndArray();
        JsonText.writeStrings(json, "remarks", remarks());
        JsonText.writeStrings(json, "waiting", unfollowed.waiting());
        JsonText.writeStrings(json, "not_followed", unfollowed.others());
        JsonText.writeStrings(json, "not_checked", unchecked());
    }

    private static String word(Outcome outcome) {
        return outcome.name().toLowerCase(Locale.ROOT);
    }
}
