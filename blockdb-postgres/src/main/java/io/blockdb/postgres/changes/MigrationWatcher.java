package io.blockdb.postgres.changes;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.rows.SecretNames;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.SourceColumn;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceTable;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects schema migrations before their effects are written to the ledger. It reads table definitions from
 * PostgreSQL's catalog, and stores those that changed. If a table's rows may have changed without appearing in the WAL,
 * the table is put <i>in doubt</i>: it must be compared with PostgreSQL.
 *
 * <p>A change is applied only after its table's definition has been read in a snapshot that includes the change's
 * transaction. That snapshot also includes every migration before the change. Receiving the commit is not enough,
 * because the stream can deliver a commit before queries see it. The snapshot may include later migrations too, which
 * only puts the table in doubt early.
 *
 * <p>Threading: not thread-safe.
 */
public final class MigrationWatcher {

    private static final String NEW_OWNER =
            "the follower's publication has a new owner, and may have left changes out before";

    private final Source source;
    private final RowStore store;
    private final FollowProgress progress;
    private final boolean strict;
    private final Map<TableName, Seen> lastReads = new HashMap<>();
    private final Map<TableName, Freshness> doubts = new TreeMap<>();
    private final Map<Long, TableName> byOid = new HashMap<>();
    private final Set<String> gaps = new LinkedHashSet<>();

    /**
     * The last catalog read of a table, with the snapshot in which it ran.
     *
     * @param table null if the table was dropped
     */
    private record Seen(@Nullable SourceTable table, SourceCatalog.Snapshot snapshot) {}

    /**
     * Creates a watcher that has read no definitions yet.
     *
     * @param strict whether a recording gap that needs {@code --repair} throws an exception. Otherwise each gap puts
     *     its tables in doubt and is listed in {@link #gaps}, but gets no gap record
     */
    public MigrationWatcher(Source source, RowStore store, FollowProgress progress, boolean strict) {
        this.source = source;
        this.store = store;
        this.progress = progress;
        this.strict = strict;
    }

    /**
     * Returns the ledger table that receives the changes of the PostgreSQL table with this OID, or null if that table
     * is not captured.
     */
    public @Nullable TableName nameOf(long oid) {
        return byOid.get(oid);
    }

    /** Returns a captured table as the last catalog read described it, or null if it was dropped. */
    public @Nullable SourceTable found(TableName name) {
        return Objects.requireNonNull(lastReads.get(name)).table();
    }

    /**
     * Returns the set of records that are known to be up to date in a table in doubt, or null if the table is not in
     * doubt. Each new cause of doubt replaces the object.
     */
    public @Nullable Freshness freshness(TableName name) {
        return doubts.get(name);
    }

    public Map<TableName, Freshness> doubts() {
        return Collections.unmodifiableMap(doubts);
    }

    public List<String> gaps() {
        return List.copyOf(gaps);
    }

    /** Reads the definitions of all captured tables, including tables that were added since the last call. */
    public void readAll() throws IOException, SQLException {
        FollowState state = store.state();
        List<TableName> followed = state.followed();
        byOid.clear();
        // Map former OIDs too: the WAL may still contain changes of a table that was replaced under release 0.3.0.
        followed.forEach(name -> state.table(name).oids().forEach(oid -> byOid.put(oid, name)));
        followed.forEach(name -> byOid.put(state.table(name).oid(), name));
        state.doubted().forEach(name -> doubts.putIfAbsent(name, new Freshness(null)));
        read(followed);
        followed.forEach(this::warnOfOutdatedList);
        followed.stream()
                .map(name -> store.state().table(name).openDecision())
                .filter(Objects::nonNull)
                .forEach(progress::warnOnce);
    }

    /**
     * Warns if the captured columns no longer match the {@code --columns} list. The cause is a migration, or a restore
     * under release 0.4.0, and the stored state does not show which.
     */
    private void warnOfOutdatedList(TableName name) {
        TableState table = store.state().table(name);
        String difference = table.choice().differenceFromList(table.definition().numberedColumns());
        if (difference != null) {
            progress.warnOnce("for " + table.sourceName() + ", " + difference
                    + ". Start the connector with the current names in --columns, or with --exclude for those"
                    + " that must stay out");
        }
    }

    /**
     * Blocks until the table's definition has been read in a snapshot that includes the transaction {@code xid},
     * retrying with exponential backoff.
     *
     * @param upcoming other tables whose definitions will soon be needed, and are read in the same query
     */
    void awaitVisible(TableName name, long xid, Supplier<Stream<TableName>> upcoming) throws IOException, SQLException {
        for (long millis = 0;
                !Objects.requireNonNull(lastReads.get(name)).snapshot().sees(xid);
                millis = Math.min(2 * millis + 1, 200)) {
            if (millis > 0) {
                // The commit is in the WAL but not visible yet: its backend is waiting for a synchronous standby, or
                // for the CPU.
                progress.pause(millis);
            }
            read(Stream.concat(Stream.of(name), upcoming.get()).distinct().toList());
        }
    }

    public void read(List<TableName> names) throws IOException, SQLException {
        SourceCatalog.Reading reading =
                new SourceCatalog(source).read(store.state().oids(names));
        Publication.Version known = store.state().publication();
        if (strict
                && reading.sound()
                && known.version() != reading.publication().version()
                && known.isContinuedBy(reading.publication())) {
            recordNewOwner(reading.publication());
        }
        Map<TableName, String> gapsByTable = findGaps(store.state(), names, reading);
        if (strict && reading.publication().oid() != store.state().publication().oid()) {
            throw new Publication(source).dropped();
        } else if (strict && !gapsByTable.isEmpty()) {
            throw FollowException.needsRepair(gapsByTable.values().iterator().next());
        } else if (strict && !reading.publication().equals(store.state().publication())) {
            store.store(store.state().with(reading.publication()));
        }
        gaps.addAll(gapsByTable.values());
        for (TableName name : names) {
            SourceTable found = reading.tables().get(store.state().table(name).oid());
            compare(name, found);
            if (gapsByTable.containsKey(name)) {
                doubt(name, Doubt.Cause.GAP);
            }
            lastReads.put(name, new Seen(found, reading.snapshot()));
            if (found != null && found.problem() != null) {
                progress.warn(found.problem().withStatements());
            }
        }
    }

    /**
     * Records a gap because the publication has a new owner, and puts all captured tables in doubt, not only those
     * being read. A change of owner can hide that the publication's options were changed and reverted.
     */
    private void recordNewOwner(Publication.Version publication) throws IOException {
        FollowState state = store.state();
        Map<TableName, TableState> doubted = new TreeMap<>();
        for (TableName name : state.followed()) {
            doubts.put(name, new Freshness(doubts.get(name)));
            doubted.put(name, state.table(name).doubted(Doubt.Cause.GAP, since(name)));
        }
        store.record(
                state.with(doubted).with(publication).after(Part.GAP, NEW_OWNER),
                Part.GAP,
                Map.of("cause", JsonText.quote(NEW_OWNER)));
        progress.warn("recorded a gap: " + NEW_OWNER);
    }

    /**
     * Returns the tables among {@code names} whose changes may be missing from the WAL because the publication changed,
     * each with the reason.
     */
    public static Map<TableName, String> findGaps(
            FollowState state, List<TableName> names, SourceCatalog.Reading reading) {
        Map<TableName, String> gaps = new TreeMap<>();
        boolean altered = !reading.sound() || !state.publication().isContinuedBy(reading.publication());
        for (TableName name : names) {
            SourceTable found = reading.tables().get(state.table(name).oid());
            if (altered) {
                gaps.put(name, "the follower's publication was altered, so the log may lack changes");
            } else if (state.publication().version() != reading.publication().version()) {
                gaps.put(name, NEW_OWNER);
            } else if (found != null && found.membership() != state.table(name).membership()) {
                gaps.put(name, name + " was taken out of the publication, so the log may lack changes");
            }
        }
        return gaps;
    }

    private void compare(TableName name, @Nullable SourceTable found) throws IOException {
        TableState known = store.state().table(name);
        Seen last = lastReads.get(name);
        if (found == null) {
            if (last == null || last.table() != null) {
                // The table was dropped. It may have been migrated before the drop, and the catalog can no longer show
                // that.
                doubt(name, Doubt.Cause.MIGRATION);
            }
            return;
        }
        boolean renamed = !found.name().equals(known.sourceName());
        if (!renamed && found.definition().equals(known.definition())) {
            return;
        }
        Map<String, String> details = new HashMap<>(Map.of(
                "before",
                known.definition().toJson(),
                "after",
                found.definition().toJson()));
        if (renamed) {
            details.put("renamed_to", JsonText.quote(found.name()));
            progress.note(
                    known.sourceName() + " is now called " + found.name() + ". Its records stay in '" + name + "'");
        }
        ColumnChoice choice = store.state().has(FollowOption.NEW_SECRETS_WAIT)
                ? known.cautiousChoiceFor(found)
                : known.choiceFor(found);
        warnOfNewSecrets(known.with(choice), found);
        progress.warnOfLostColumns(known, found, known.choiceFor(found), Set.of());
        if (known.definition().isContinuedBy(found.definition())) {
            record(name, known.seenAs(found).with(choice), details);
        } else {
            doubts.put(name, new Freshness(doubts.get(name)));
            record(
                    name,
                    known.doubted(Doubt.Cause.MIGRATION, since(name))
                            .seenAs(found)
                            .with(choice),
                    details);
        }
    }

    /**
     * Excludes columns with secret-looking names that appear in the WAL but in no definition that was read. A column
     * can be added, and then dropped or renamed, between two catalog reads.
     *
     * @param columns the column names of the following rows, from pgoutput's Relation message
     */
    void leaveOutUnseenSecrets(TableName name, List<String> columns, List<String> key) throws IOException {
        TableState known = store.state().table(name);
        if (!store.state().has(FollowOption.NEW_SECRETS_WAIT) || !known.choice().takesNewColumns()) {
            return;
        }
        Doubt doubt = known.doubt();
        List<String> secrets = columns.stream()
                .filter(column -> !key.contains(column))
                .filter(column -> !known.definition().hasColumn(column) && SecretNames.suggestsSecret(column))
                .filter(column -> doubt == null || !doubt.before().hasColumn(column))
                .filter(column -> !known.choice().excluded().names().contains(column))
                .toList();
        if (!secrets.isEmpty()) {
            List<SourceColumn> unnumbered = secrets.stream()
                    .map(column -> new SourceColumn(SourceColumn.NO_NUMBER, column))
                    .toList();
            store.store(store.state().with(name, known.with(known.choice().awaitingDecision(secrets, unnumbered))));
            progress.warnOnce("the former columns " + secrets + " of " + known.sourceName()
                    + " may hold secrets, and are left out");
        }
        if (doubt != null && found(name) != null) {
            leaveOutRenamedSecrets(name, columns, doubt.before().numberedColumns());
        }
    }

    /**
     * Excludes each current column that may be a renamed secret: a column that had a secret-looking name in the WAL.
     * The table comparison sees only current names, and would otherwise record the secret.
     */
    private void leaveOutRenamedSecrets(TableName name, List<String> logged, List<SourceColumn> beforeDoubt)
            throws IOException {
        TableState known = store.state().table(name);
        List<SourceColumn> present = known.definition().numberedColumns();
        List<String> renamed =
                known
                        .choice()
                        .possiblyRenamedFromUndecided(
                                present, known.definition().lastNumber(), logged)
                        .stream()
                        .filter(column -> !(beforeDoubt.contains(column) && logged.contains(column.name())))
                        .map(SourceColumn::name)
                        .filter(column -> !known.definition().key().contains(column))
                        .toList();
        if (!renamed.isEmpty()) {
            TableState waiting = known.with(known.choice().awaitingDecision(renamed, present));
            store.store(store.state().with(name, waiting));
            progress.warnOnce(Objects.requireNonNull(waiting.openDecision()));
        }
    }

    private void warnOfNewSecrets(TableState known, SourceTable found) {
        List<String> secrets = known.newSecretsIn(found);
        if (!secrets.isEmpty()) {
            progress.warnOnce("the new columns " + secrets + " of " + found.name()
                    + " may hold secrets, and are recorded in the ledger. To keep them out, start the"
                    + " connector with --exclude");
        }
    }

    /**
     * Puts a table in doubt, so that it is compared with PostgreSQL, or restarts a running comparison. This is for
     * causes other than a changed definition. The doubt is durable when this method returns.
     */
    void doubt(TableName name, Doubt.Cause cause) throws IOException {
        doubts.put(name, new Freshness(doubts.get(name)));
        TableState known = store.state().table(name);
        TableState doubted = known.doubted(cause, since(name));
        if (!doubted.equals(known)) {
            record(name, doubted, new HashMap<>());
        }
    }

    private void record(TableName name, TableState next, Map<String, String> details) throws IOException {
        details.put("table", JsonText.quote(name.toString()));
        Doubt doubt = next.doubt();
        if (doubt != null) {
            details.putAll(describe(doubt));
        }
        store.record(store.state().with(name, next), Part.SCHEMA, details);
    }

    /**
     * Returns the JSON fields {@code cause} and {@code since}, which describe a doubt in the transaction records that
     * begin and end it.
     */
    public static Map<String, String> describe(Doubt doubt) {
        String cause = JsonText.quote(doubt.cause().text);
        return doubt.since() == 0
                ? Map.of("cause", cause)
                : Map.of("cause", cause, "since", JsonText.quote(TimeText.of(doubt.since())));
    }

    /**
     * Returns the last source time at which the table is known to have had its stored definition, in microseconds since
     * the epoch, or 0 if unknown.
     */
    private long since(TableName name) {
        Seen last = lastReads.get(name);
        return last == null ? since(store.position()) : last.snapshot().micros();
    }

    /**
     * Returns a source time, in microseconds since the epoch, at which the table definitions stored with a position
     * were still current. It is shortly before the position's latest commit, because a running connector rereads all
     * definitions periodically.
     */
    public static long since(Position position) {
        return Position.checkedBefore(position.latest());
    }

    /** Discards the in-memory state of a table's doubt. The caller must already have stored the end of the doubt. */
    public void ended(TableName name) {
        assert store.state().table(name).doubt() == null;
        doubts.remove(name);
        if (store.state().table(name).status() != TableState.Status.FOLLOWED) {
            lastReads.remove(name);
            byOid.values().removeIf(name::equals);
        }
    }
}
