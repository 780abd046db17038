package io.blockdb.postgres.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A time on the clock of a captured PostgreSQL database, as in {@code --at source:TIME}.
 *
 * <p>Each of a connector's batches writes the connector's position, which includes the highest commit time so far. That
 * value never decreases, so a binary search finds the last ledger snapshot without later commits. The connector starts
 * a new write request whenever the commit time enters a new second. If the requested time is a whole second, that
 * snapshot therefore also has all earlier commits.
 *
 * @param follower the connector's name; may be empty if the database has only one connector
 * @param micros the source time, in microseconds since the epoch
 */
public record SourceTime(String follower, long micros) {

    /** The suffix that, appended to a connector's name, gives the name of its position table. */
    private static final String POSITION_SUFFIX = "_position";

    /** The key under which a connector's position table stores the position. */
    private static final String POSITION_KEY = "position";

    /**
     * The fields of a stored connector position that are needed to resolve a source time.
     *
     * @param latest the highest commit time so far, in microseconds since the epoch; 0 before the first commit
     * @param exact false if release 0.3.0 wrote the position, because its blocks can span any number of source seconds
     * @param inDoubt whether any table was awaiting its comparison
     * @param partial whether the ledger has only some parts of the newest transaction
     */
    private record Reached(long latest, boolean exact, boolean inDoubt, boolean partial) {

        static final Reached NOTHING = new Reached(0, true, false, false);
    }

    /**
     * Returns the ledger snapshot that has the source's commits up to this time, and warns if its records may differ
     * from the rows of that time.
     */
    public Cut resolve(Store store, Consumer<String> warnings) throws IOException {
        Cut now = Boundary.now(store).cut();
        StoreSnapshot present = Boundary.read(store, now);
        TableName table = TableName.of(name(present) + POSITION_SUFFIX);
        Reached newest = reached(present, table);
        if (newest.latest() <= micros) {
            check(newest, newest, warnings);
            warnings.accept("the ledger's newest commit is from " + TimeText.of(newest.latest())
                    + (newest.partial() ? ", and is incomplete" : "")
                    + ". Later ones may still wait in PostgreSQL: see follow --status");
            return now;
        }
        Entry last = position(present, table, EntryDetail.PLACE);
        Boundary boundary = Boundary.find(
                store,
                now,
                last == null ? 0 : last.requirePlace().timestamp(),
                snapshot -> reached(snapshot, table).latest() > micros);
        Cut before = boundary.before();
        check(
                before == null ? Reached.NOTHING : reached(Boundary.read(store, before), table),
                reached(Boundary.read(store, boundary.after()), table),
                warnings);
        return before == null ? now : before;
    }

    /**
     * Throws if no commit was recorded by the requested time, and warns if the records may be inexact. The next
     * position is checked too, because the connector detects a migration only after the fact.
     */
    private static void check(Reached then, Reached next, Consumer<String> warnings) {
        if (then.latest() == 0) {
            throw new UsageException("source: the connector has recorded no commit up to that time"
                    + (next.latest() == 0 ? "" : "; its first is from " + TimeText.of(next.latest())));
        }
        if (then.inDoubt() || next.inDoubt()) {
            warnings.accept("at that time a table awaited its comparison, after a migration, a gap or its initial load."
                    + " Its records may differ from the rows of that time");
        }
        if (!then.exact() || !next.exact()) {
            warnings.accept("release 0.3.0 recorded that time, so the last commits before it may be missing, and"
                    + " later migrations may show");
        }
    }

    private String name(StoreSnapshot present) throws IOException {
        List<String> names = new ArrayList<>();
        for (StoreSnapshot.Table table : present.tables(false)) {
            String name = table.info().name().toString();
            // The pattern rules out captured tables: their names contain a dot, and a connector's name does not.
            if (name.matches("\\w+" + POSITION_SUFFIX)
                    && position(present, table.info().name(), EntryDetail.VALUE) != null) {
                names.add(name.substring(0, name.length() - POSITION_SUFFIX.length()));
            }
        }
        if (names.isEmpty()) {
            throw new UsageException("source: needs a database into which 'follow' writes, and permission to read the"
                    + " connector's table NAME" + POSITION_SUFFIX);
        }
        if (follower.isEmpty() ? names.size() > 1 : !names.contains(follower)) {
            throw new UsageException("expected source:NAME:TIME with one of the connectors " + names);
        }
        return follower.isEmpty() ? names.get(0) : follower;
    }

    /** Returns the position entry in a connector's position table, or null if the snapshot has none. */
    static @Nullable Entry position(StoreSnapshot snapshot, TableName table, EntryDetail detail) throws IOException {
        return snapshot.get(table, POSITION_KEY.getBytes(UTF_8), detail);
    }

    private static Reached reached(StoreSnapshot snapshot, TableName table) throws IOException {
        Entry entry = position(snapshot, table, EntryDetail.VALUE);
        byte[] value = entry == null ? null : entry.revision().value();
        if (value == null) {
            return Reached.NOTHING;
        }
        ResponseFields json = ResponseFields.parse(value);
        return new Reached(
                json.number("latest", json.number("micros")),
                json.has("latest"),
                json.number("doubts", 0) > 0,
                json.has("parts"));
    }
}
