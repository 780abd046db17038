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
 * Notices migrations before their effects are written. It reads the definitions, stores what has changed, and starts
 * doubts.
 *
 * <p>The rule: a change is applied only after a reading of its table's definition that sees its transaction. That
 * reading also sees each migration before the change. The log alone is not enough, because it can deliver a commit that
 * queries do not see yet. A reading may also see later migrations, which only makes the doubt begin early.
 *
 * <p>Threading: one thread at a time.
 */
public final class MigrationWatcher {

    private static final String NEW_OWNER =
            "the follower's publication has a new owner, and may have left changes out before";

    private final Source source;
    private final RowStore store;
    private final FollowProgress progress;
    private final boolean strict;
    private final Map<TableName, Seen> seen = new HashMap<>();
    private final Map<TableName, Freshness> doubts = new TreeMap<>();
    private final Map<Long, TableName> byOid = new HashMap<>();
    private final Set<String> gaps = new LinkedHashSet<>();

    /** @param table null if it was dropped */
    private record Seen(@Nullable SourceTable table, SourceCatalog.Snapshot snapshot) {}

    /**
     * @param strict whether a gap causes an exception. Otherwise it starts a doubt, and is listed in {@link #gaps} but
     *     not recorded
     */
    public MigrationWatcher(Source source, RowStore store, FollowProgress progress, boolean strict) {
        this.source = source;
        this.store = store;
        this.progress = progress;
        this.strict = strict;
    }

    /** The ledger's table that gets the changes of the PostgreSQL table with this id, or null. */
    public @Nullable TableName nameOf(long oid) {
        return byOid.get(oid);
    }

    /** A followed table at its last reading; null if it was dropped. */
    public @Nullable SourceTable found(TableName name) {
        return Objects.requireNonNull(seen.get(name)).table();
    }

    /** Null if the table is not in doubt. Each new cause of doubt gives a new object. */
    public @Nullable Freshness freshness(TableName name) {
        return doubts.get(name);
    }

    public Map<TableName, Freshness> doubts() {
        return Collections.unmodifiableMap(doubts);
    }

    public List<String> gaps() {
        return List.copyOf(gaps);
    }

    /** Reads all definitions. It also takes up the tables that were admitted since the last time. */
    public void readAll() throws IOException, SQLException {
        FollowState state = store.state();
        List<TableName> followed = state.followed();
        byOid.clear();
        // The log may still have changes of a table that 0.3.0 has replaced.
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

    /** Migrations can cause this, and so could a restore under release 0.4.0. The state does not tell which it was. */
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
     * Returns when the table's definition is from after a transaction.
     *
     * @param upcoming other tables that will soon need a reading, and can share this one
     */
    void awaitVisible(TableName name, long xid, Supplier<Stream<TableName>> upcoming) throws IOException, SQLException {
        for (long millis = 0;
                !Objects.requireNonNull(seen.get(name)).snapshot().sees(xid);
                millis = Math.min(2 * millis + 1, 200)) {
            if (millis > 0) {
                // The commit waits for a synchronous standby, or for the processor.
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
        Map<TableName, String> broken = findGaps(store.state(), names, reading);
        if (strict && reading.publication().oid() != store.state().publication().oid()) {
            throw new Publication(source).dropped();
        } else if (strict && !broken.isEmpty()) {
            throw FollowException.needsRepair(broken.values().iterator().next());
        } else if (strict && !reading.publication().equals(store.state().publication())) {
            store.store(store.state().with(reading.publication()));
        }
        gaps.addAll(broken.values());
        for (TableName name : names) {
            SourceTable found = reading.tables().get(store.state().table(name).oid());
            compare(name, found);
            if (broken.containsKey(name)) {
                doubt(name, Doubt.Cause.GAP);
            }
            seen.put(name, new Seen(found, reading.snapshot()));
            if (found != null && found.problem() != null) {
                progress.warn(found.problem().withStatements());
            }
        }
    }

    /**
     * The publication's options may also have been changed and changed back.
     * That puts all tables in doubt, and not only those of this reading.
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

    /** For each table whose changes the log may lack, the reason. */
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
        Seen last = seen.get(name);
        if (found == null) {
            if (last == null || last.table() != null) {
                // It may have been migrated first, and nobody can tell any more.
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
     * Leaves out the secrets that only the log has. A column may be added, and then dropped or renamed, between two
     * readings.
     *
     * @param columns those of the next rows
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

    /** The comparison reads the present names, so it would record a secret that only its name in the log excludes. */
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

    /** Starts or restarts a doubt for a cause that no definition shows. It is durable when this returns. */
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

    /** The fields by which the records at both ends of a doubt describe it. */
    public static Map<String, String> describe(Doubt doubt) {
        String cause = JsonText.quote(doubt.cause().text);
        return doubt.since() == 0
                ? Map.of("cause", cause)
                : Map.of("cause", cause, "since", JsonText.quote(TimeText.of(doubt.since())));
    }

    /** The last time at which the table had its stored definition, as far as that is known. */
    private long since(TableName name) {
        Seen last = seen.get(name);
        return last == null ? since(store.position()) : last.snapshot().micros();
    }

    /** A follower that has stopped at a position had read all definitions shortly before. */
    public static long since(Position position) {
        return Position.checkedBefore(position.latest());
    }

    /** Says that the end of a table's doubt is durable. */
    public void ended(TableName name) {
        assert store.state().table(name).doubt() == null;
        doubts.remove(name);
        if (store.state().table(name).status() != TableState.Status.FOLLOWED) {
            seen.remove(name);
            byOid.values().removeIf(name::equals);
        }
    }
}
