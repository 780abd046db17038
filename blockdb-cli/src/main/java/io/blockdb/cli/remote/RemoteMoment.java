package io.blockdb.cli.remote;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.database.Entries;
import io.blockdb.cli.database.Found;
import io.blockdb.cli.database.FoundEntries;
import io.blockdb.cli.database.Moment;
import io.blockdb.cli.database.Place;
import io.blockdb.cli.remote.Refusal.AbsentException;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A database on a server as it was at a height, or with shards at a cut. For the present, the first answer that names one
 * fixes it.
 *
 * <p>Threading: one thread at a time.
 */
final class RemoteMoment implements Moment {
    /** No height: the present. */
    static final long NOW = -1;

    /** Each revision may have a value of 4 MiB. */
    private static final int HISTORY_PAGE = 50;

    private final RemoteDatabase database;
    private final boolean expired;

    /** The one shard that this reads, or null for the whole database. */
    private final @Nullable LedgerId ledger;

    private long height;
    private @Nullable String cut;
    private long sequence = -1;

    RemoteMoment(RemoteDatabase database, @Nullable LedgerId ledger, long height) {
        this(database, ledger, height, null, false);
    }

    private RemoteMoment(
            RemoteDatabase database, @Nullable LedgerId ledger, long height, @Nullable String cut, boolean expired) {
        this.database = database;
        this.ledger = ledger;
        this.height = height;
        this.cut = cut;
        this.expired = expired;
    }

    /**
     * Asks the server for the moment of a time or a cut.
     *
     * @throws IllegalArgumentException if there is none
     */
    static RemoteMoment of(RemoteDatabase database, String at) throws IOException {
        RemoteMoment moment = new RemoteMoment(database, null, NOW);
        try {
            moment.pin(database.fields(Call.get("/api/v1/tables").with("at", at)));
        } catch (AbsentException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return moment;
    }

    @Override
    public @Nullable String cut() throws IOException {
        if (height == NOW) {
            listTables();
        }
        return cut;
    }

    @Override
    public long height() throws IOException {
        if (height == NOW) {
            listTables();
        }
        return height;
    }

    @Override
    public long sequence() throws IOException {
        if (sequence < 0) {
            listTables();
        }
        return sequence;
    }

    /** Lists the tables, which also tells the height and the number of entries. */
    private Fields listTables() throws IOException {
        Fields answer = database.fields(here(Call.get("/api/v1/tables"), TableName.DEFAULT, null));
        pin(answer);
        sequence = answer.number("entries");
        return answer;
    }

    /** Directs a request for a table to this moment. A cursor contains its moment. System tables belong to one ledger. */
    Call here(Call call, TableName table, @Nullable String cursor) {
        String at = cut != null && !table.isSystem() ? cut : Long.toString(height);
        return call.with("at", cursor != null || height == NOW ? null : at)
                .with("cursor", cursor)
                .with("ledger", ledger);
    }

    /** Fixes the moment that a listing has reported, so that later requests see the same one. */
    void pin(Fields listing) throws IOException {
        if (height == NOW) {
            height = listing.number("height", NOW);
            cut = listing.textOrNull("cut");
        }
    }

    RemoteDatabase database() {
        return database;
    }

    @Override
    public @Nullable Found find(TableName table, byte[] key, boolean withPlace) throws IOException {
        Call call = here(Call.get("/api/v1/get").key(key).with("table", table), table, null);
        Fields found;
        try {
            found = database.fields(call);
        } catch (AbsentException e) {
            String message = String.valueOf(e.getMessage());
            if (height != NOW && cut == null && !message.startsWith("Key ") && database.spansShards()) {
                throw new IllegalArgumentException("in the shard of this key, " + message, e);
            }
            return null;
        }
        Revision revision = new Revision(
                table,
                key,
                found.number("sequence_number"),
                Revision.State.PRESENT,
                found.bytes("value"),
                found.number("expires_at", 0),
                -1);
        return new Found(revision, place(found));
    }

    /**
     * Lists the keys from the first to the last. If there are many other keys between two of them, starts a new listing
     * at the next one.
     */
    @Override
    public List<@Nullable Revision> findAll(TableName table, List<byte[]> keys) throws IOException {
        List<@Nullable Revision> all = new ArrayList<>(Collections.nCopies(keys.size(), null));
        int next = 0;
        while (next < keys.size()) {
            byte[] last = keys.get(keys.size() - 1);
            KeyRange range = KeyRange.between(keys.get(next), Arrays.copyOf(last, last.length + 1));
            try (Entries entries = entries(table, range, false)) {
                next = pick(entries, keys, next, all);
            }
        }
        return all;
    }

    /** Picks the wanted keys from a listing. Returns the index of the next key that was not looked up yet. */
    private static int pick(Entries entries, List<byte[]> keys, int first, List<@Nullable Revision> all)
            throws IOException {
        int next = first;
        int others = 0;
        while (next < keys.size() && others < ScanPages.FIRST_PAGE) {
            if (!entries.next()) {
                return keys.size();
            }
            Revision revision = entries.revision();
            int order = -1;
            while (next < keys.size() && order < 0) {
                order = Arrays.compareUnsigned(keys.get(next), revision.key());
                if (order <= 0) {
                    all.set(next, order == 0 ? revision : null);
                    next++;
                    others = 0;
                }
            }
            others++;
        }
        return next;
    }

    private static Place place(Fields fields) throws IOException {
        return new Place(
                fields.number("height"), RemoteDatabase.hash(fields.text("block_hash")), fields.number("timestamp"));
    }

    @Override
    public List<Found> history(TableName table, byte[] key, boolean withPlaces) throws IOException {
        List<Found> all = new ArrayList<>();
        boolean atCut = cut != null && !table.isSystem();
        long last = atCut ? sequenceOf(table, key) : -1;
        String cursor = null;
        try {
            do {
                Fields page = database.page(
                        pageOf(table, key, cursor).with("limit", HISTORY_PAGE), pageOf(table, key, cursor));
                for (Fields each : page.objects("revisions")) {
                    if (atCut
                            ? each.number("sequence_number") <= last
                            : (height == NOW || each.number("height") <= height)) {
                        all.add(new Found(revision(table, key, each), place(each)));
                    }
                }
                cursor = page.textOrNull("cursor");
            } while (cursor != null);
        } catch (AbsentException e) {
            return List.of();
        }
        Collections.reverse(all); // a server lists the oldest first
        return all;
    }

    /**
     * The sequence of a key at the cut, or -1 if it is absent there. Heights do not tell: a transaction that is inside the cut
     * may write the key in a later block.
     */
    private long sequenceOf(TableName table, byte[] key) throws IOException {
        try (Entries found =
                withExpired().keys(table, KeyRange.between(key, Arrays.copyOf(key, key.length + 1)), false)) {
            return found.next() ? found.sequence() : -1;
        }
    }

    private Call pageOf(TableName table, byte[] key, @Nullable String cursor) {
        return Call.get("/api/v1/history")
                .key(key)
                .with("table", table)
                .with("cursor", cursor)
                .with("ledger", ledger);
    }

    private static Revision revision(TableName table, byte[] key, Fields fields) throws IOException {
        byte[] value = fields.bytesOrNull("value");
        Revision.State state = "delete".equals(fields.textOrNull("kind"))
                ? Revision.State.DELETED
                : fields.has("erasure_sequence") ? Revision.State.ERASED : Revision.State.PRESENT;
        return new Revision(
                table,
                key,
                fields.number("sequence_number"),
                state,
                state == Revision.State.PRESENT ? value : null,
                fields.number("expires_at", 0),
                fields.number("erasure_sequence", -1));
    }

    @Override
    public Entries entries(TableName table, KeyRange range, boolean reverse) {
        return listing(table, range, reverse, false);
    }

    @Override
    public Entries keys(TableName table, KeyRange range, boolean reverse) {
        return listing(table, range, reverse, true);
    }

    private ScanPages listing(TableName table, KeyRange range, boolean reverse, boolean keysOnly) {
        return new ScanPages(
                this,
                table,
                () -> ScanPages.call(table, range, expired)
                        .with("reverse", reverse ? "true" : null)
                        .with("keys_only", keysOnly ? "true" : null),
                ScanPages.FIRST_PAGE);
    }

    private static Call call(Query query) {
        return Call.get("/api/v1/find")
                .with("table", query.table())
                .with("encoding", "base64")
                .with("where", query.where().isEmpty() ? null : query.where())
                .with("order", query.order().isEmpty() ? null : query.order())
                .with("scan_limit", query.scanMax() == Query.SCAN_MAX ? null : query.scanMax());
    }

    @Override
    public FoundEntries search(Query query, boolean keysOnly, Runnable goingOn) {
        return new ScanPages(
                this, query.table(), () -> call(query).with("keys_only", keysOnly ? "true" : null), query.limit());
    }

    @Override
    public Hits count(Query query, Runnable goingOn) throws IOException {
        Fields answer = database.fields(here(call(query).with("count", "true"), query.table(), null));
        return new Hits(
                List.of(),
                answer.number("count"),
                true,
                answer.number("examined"),
                answer.has("index") ? answer.text("index") : null);
    }

    /** The server counts for a while, and then returns a cursor to continue with. */
    @Override
    public long count(TableName table, KeyRange range, Runnable goingOn) throws IOException {
        long count = 0;
        String cursor = null;
        do {
            goingOn.run();
            Fields part =
                    database.fields(here(ScanPages.call(table, range, expired).with("count", "true"), table, cursor));
            count += part.number("count");
            pin(part);
            cursor = part.textOrNull("cursor");
        } while (cursor != null);
        return count;
    }

    @Override
    public List<TableInfo> tables() throws IOException {
        return RemoteDatabase.tables(listTables());
    }

    @Override
    public Moment withExpired() {
        return new RemoteMoment(database, ledger, height, cut, true);
    }
}
