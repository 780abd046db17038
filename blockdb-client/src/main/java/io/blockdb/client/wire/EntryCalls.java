package io.blockdb.client.wire;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableRules;
import io.blockdb.db.TableSize;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API calls that read entries and list tables. Their parameter {@code at} is the point in time to read: a
 * block height, a cross-shard snapshot, a timestamp, or null for the present.
 */
public final class EntryCalls {
    private EntryCalls() {}

    /**
     * The database's tables at a point in time.
     *
     * @param cut the snapshot that was read; null if the database has no blocks
     * @param entries the number of entries in that snapshot
     * @param rules the tables' constraints, and whether tables are created implicitly
     */
    public record Tables(
            List<StoreSnapshot.Table> tables, @Nullable Cut cut, long entries, TableRules rules) {}

    /**
     * An entry delivered by a change stream.
     *
     * @param entry the entry, without its block reference. Its ledger id is empty if the database has no shards
     * @param batchEnd whether this is the last entry of its batch that the stream delivers; null if the server does not
     *     say
     */
    public record WatchedEntry(
            Entry entry,
            long height,
            long timestamp,
            String author,
            @Nullable Boolean batchEnd) {}

    /**
     * Requests the newest entry of a key. The server responds with an error if the key is absent, or if its value was
     * erased.
     */
    public static ApiCall<Entry> get(TableName table, byte[] key, @Nullable Object at, EntryDetail detail) {
        return ApiRequest.get("/api/v1/get")
                .key(table, key)
                .at(at)
                .reading(found -> found(found, table, key, found.count("sequence_number"), detail));
    }

    /** Parses the response to a get, and checks that it is for the requested table and key. */
    static Entry found(ResponseFields found, TableName table, byte[] key, long sequence, EntryDetail detail)
            throws IOException {
        if (!table.toString().equals(found.text("table")) || !Arrays.equals(key, found.bytes("key"))) {
            throw new IOException("it is about a different key than the one requested");
        }
        return entry(found, table, key, sequence, "", detail);
    }

    /**
     * Requests one page of a key's revisions, oldest first. The server responds with an error if the key was never
     * written.
     */
    public static ApiCall<PagedQuery.Page> history(
            TableName table, byte[] key, @Nullable String cursor, @Nullable Integer limit) {
        return history(table, key, false, cursor, limit);
    }

    /**
     * Requests one page of a key's revisions, newest first if {@code reverse} is set. A server of release 0.3.0 or
     * older rejects {@code reverse}.
     */
    public static ApiCall<PagedQuery.Page> history(
            TableName table, byte[] key, boolean reverse, @Nullable String cursor, @Nullable Integer limit) {
        ApiRequest request = ApiRequest.get("/api/v1/history")
                .key(table, key)
                .with("reverse", reverse)
                .with("cursor", cursor)
                .with("limit", limit);
        return request.reading(page -> {
            if (page.has("key") && !Arrays.equals(key, page.bytes("key"))) {
                throw new IOException("it is about a different key than the one requested");
            }
            String ledger = page.text("ledger_id", "");
            return PagedQuery.Page.of(
                    page,
                    page.objects(
                            "revisions",
                            each -> entry(
                                    each, table, key, each.count("sequence_number"), ledger, EntryDetail.AUTHOR)));
        });
    }

    /** Lists the tables, sorted by name, and optionally their sizes. */
    public static ApiCall<Tables> tables(@Nullable Object at, boolean sizes) {
        return ApiRequest.get("/api/v1/tables")
                .with("at", at)
                .with("sizes", sizes)
                .reading(all -> new Tables(
                        all.objects("tables", EntryCalls::table), cut(all), all.number("entries", 0), rules(all)));
    }

    private static TableRules rules(ResponseFields all) throws IOException, MalformedException {
        Map<TableName, String> conditions = new HashMap<>();
        for (ResponseFields table : all.objects("tables", each -> each)) {
            if (table.has("require")) {
                conditions.put(TableName.of(table.text("name")), table.text("require"));
            }
        }
        return new TableRules(!all.has("implicit_tables") || all.isTrue("implicit_tables"), conditions);
    }

    private static StoreSnapshot.Table table(ResponseFields table) throws IOException {
        return new StoreSnapshot.Table(
                tableInfo(table),
                table.has("entries") ? new TableSize(table.count("entries"), table.isTrue("entries_estimated")) : null,
                retention(table),
                table.has("proved") && table.isTrue("proved"));
    }

    /** Parses the retention rule from a table's JSON object. */
    public static RetentionRule retention(ResponseFields table) throws IOException {
        return new RetentionRule(
                RetentionRule.period(table.text("keep", "off")),
                RetentionRule.period(table.text("erase_after", "off")));
    }

    /** Parses a table's name, policy and flags from its JSON object. */
    public static TableInfo tableInfo(ResponseFields table) throws IOException {
        return new TableInfo(
                TableName.of(table.text("name")),
                TablePolicy.parse(table.text("policy")),
                table.isTrue("erasable"),
                table.isTrue("declared"));
    }

    /**
     * Builds the request that opens a change stream of server-sent events.
     *
     * @param table the table's name, or {@code *} for all tables except system tables
     * @param ledger the id of the only ledger to watch, or null for all shards
     * @param from the first sequence number, inclusive, or null to start with the next write
     * @param lastEventId the id of the event after which to resume, or null. It takes precedence over {@code from}
     */
    public static ApiRequest watch(
            String table,
            byte @Nullable [] key,
            byte @Nullable [] prefix,
            @Nullable String ledger,
            @Nullable Long from,
            boolean values,
            @Nullable String lastEventId) {
        return ApiRequest.get("/api/v1/watch")
                .with("table", table)
                .with("key", key)
                .with("prefix", prefix)
                .with("ledger", ledger)
                .with("from", lastEventId == null ? from : null)
                .with("values", values)
                .with("encoding", "base64")
                .lastEventId(lastEventId)
                .accepting("text/event-stream");
    }

    /**
     * Builds the request that opens one change stream for several tables, with values. The other parameters are as in
     * {@link #watch}.
     */
    public static ApiRequest watchTables(List<TableName> tables, @Nullable Long from, @Nullable String lastEventId) {
        ApiRequest request = ApiRequest.get("/api/v1/watch");
        tables.forEach(table -> request.with("tables", table));
        return request.with("from", from)
                .with("values", true)
                .lastEventId(lastEventId)
                .accepting("text/event-stream");
    }

    /** Parses a change stream's event of type {@code entry}. */
    public static WatchedEntry watched(ServerEvent event) throws IOException {
        try {
            ResponseFields fields = event.fields();
            TableName table = TableName.of(fields.text("table"));
            return new WatchedEntry(
                    entry(fields, table, fields.bytes("key"), fields.count("sequence_number"), "", EntryDetail.KEY),
                    fields.count("height"),
                    fields.count("timestamp"),
                    fields.text("author", ""),
                    fields.has("batch_end") ? fields.isTrue("batch_end") : null);
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException("an event is not understood: " + e.getMessage(), e);
        }
    }

    /**
     * Parses an entry from its JSON object. The author is null if the server is too old to send it.
     *
     * @param sequence the entry's sequence number; -1 for an uncommitted write of a transaction
     * @param ledger the ledger id to use if the object has none
     */
    static Entry entry(
            ResponseFields fields, TableName table, byte[] key, long sequence, String ledger, EntryDetail detail)
            throws IOException {
        String kind = fields.text("kind", "put");
        long erasure = fields.number("erasure_sequence", -1);
        Revision.State state = switch (kind) {
            case "delete" -> Revision.State.DELETED;
            case "put" -> erasure >= 0 || fields.isNull("value") ? Revision.State.ERASED : Revision.State.PRESENT;
            default -> throw new IOException("an entry has the kind '" + kind + "', not put or delete");
        };
        boolean valued = state == Revision.State.PRESENT && (detail.has(EntryDetail.VALUE) || fields.has("value"));
        byte[] value = valued ? fields.bytes("value") : null;
        return new Entry(
                new Revision(table, key, sequence, state, value, fields.number("expires_at", 0), erasure),
                fields.text("ledger_id", ledger),
                sequence >= 0 && detail.has(EntryDetail.PLACE) ? place(fields) : null,
                sequence >= 0 && detail.has(EntryDetail.AUTHOR) && fields.has("author")
                        ? new Entry.Author(fields.text("author"), fields.textOrNull("author_name"))
                        : null);
    }

    static BlockRef place(ResponseFields fields) throws IOException {
        return new BlockRef(fields.count("height"), Hash.parse(fields.text("block_hash")), fields.count("timestamp"));
    }

    /** Parses the snapshot that a listing was read from, or returns null if the response names none. */
    static @Nullable Cut cut(ResponseFields listing) throws IOException {
        List<Long> heights = new ArrayList<>();
        if (listing.has("cut")) {
            for (String height : listing.text("cut").split("\\.", -1)) {
                heights.add(Long.valueOf(height));
            }
        } else if (listing.number("height", -1) >= 0) {
            heights.add(listing.number("height"));
        }
        return heights.isEmpty() ? null : new Cut(heights);
    }
}
