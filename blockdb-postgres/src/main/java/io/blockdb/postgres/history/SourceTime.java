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
 * A time on the clock of a followed PostgreSQL, as in {@code --at source:TIME}.
 *
 * <p>Each batch of a follower writes its position, with the highest commit time so far. That number never falls, so a
 * bisection finds the last moment of the ledger with only earlier commits. The follower ends its requests at each
 * second of the source, so that moment lacks no commit up to a whole second.
 *
 * @param follower its name; empty for the only follower of the database
 */
public record SourceTime(String follower, long micros) {

    /** The end of the name of a follower's table of positions. */
    private static final String POSITION_SUFFIX = "_position";

    /** The key of the position in that table. */
    private static final String POSITION_KEY = "position";

    /**
     * What matters here of a position.
     *
     * @param latest the highest commit time; 0 before the first
     * @param exact false if release 0.3.0 wrote it, whose blocks span any number of seconds
     * @param partial whether the ledger has only a part of the newest transaction
     */
    private record Reached(long latest, boolean exact, boolean inDoubt, boolean partial) {

        static final Reached NOTHING = new Reached(0, true, false, false);
    }

    /** Returns the ledger's moment for this time, and warns if its records may differ from the rows of that time. */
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
                moment -> reached(moment, table).latest() > micros);
        Cut before = boundary.before();
        check(
                before == null ? Reached.NOTHING : reached(Boundary.read(store, before), table),
                reached(Boundary.read(store, boundary.after()), table),
                warnings);
        return before == null ? now : before;
    }

    /** The follower notices a migration only afterwards, so the next position counts too. */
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
            // The name of a followed table has a dot, and that of a follower has none.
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

    /** The position in a follower's table of positions, or null if it has none at that moment. */
    static @Nullable Entry position(StoreSnapshot moment, TableName table, EntryDetail detail) throws IOException {
        return moment.get(table, POSITION_KEY.getBytes(UTF_8), detail);
    }

    private static Reached reached(StoreSnapshot moment, TableName table) throws IOException {
        Entry entry = position(moment, table, EntryDetail.VALUE);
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
