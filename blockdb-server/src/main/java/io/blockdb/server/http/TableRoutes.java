package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Cursor;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.WriteRequest.Write;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.service.Consistency;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tables as paths, for clients that know no more than that: {@code /{table}/key/{key}}. The answers are plain keys and
 * values.
 *
 * <p>Threading: any thread.
 */
final class TableRoutes {
    private static final TableName TABLES = TableName.of("_tables");

    private final Node node;
    private final WriteResource writes;
    private final ServerConfig.Limits limits;

    TableRoutes(Node node, WriteResource writes, ServerConfig.Limits limits) {
        this.node = node;
        this.writes = writes;
        this.limits = limits;
    }

    List<Route> changes() {
        return List.of(
                new Route(HandlerType.PUT, TablePaths.KEY, Access.WRITE, bodied(this::put)),
                new Route(HandlerType.DELETE, TablePaths.KEY, Access.WRITE, this::delete));
    }

    List<Route> reads() {
        return List.of(
                new Route(HandlerType.GET, TablePaths.KEY, Access.READ, CurrentReads.first(node, this::get)),
                new Route(HandlerType.GET, TablePaths.STORE, Access.READ, CurrentReads.first(node, this::store)),
                new Route(HandlerType.GET, TablePaths.KEYS, Access.READ, CurrentReads.first(node, this::keys)),
                new Route(
                        HandlerType.POST,
                        TablePaths.KEYS,
                        Access.READ,
                        bodied(CurrentReads.first(node, this::values))));
    }

    private Handler bodied(Handler next) {
        return Body.first(limits.bodySize(), limits.bodyTimeout(), next);
    }

    /** The table that the path names. */
    static TableName table(Context ctx) {
        return Asked.table(ctx.pathParam("table"));
    }

    private void put(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Asked.checkedKey(Asked.key(ctx, encoding), "the key", limits.keySize());
        String text = JsonBody.of(ctx, "value").needed("value");
        byte[] value = WriteRequest.checkedValue(encoding.decode("the value", text), "", limits);
        byte @Nullable [] unused = WriteResource.requestId(ctx);
        TableName table = table(ctx);
        Asked.caller(ctx).requireWrite(table);
        if (!exists(table)) {
            create(Asked.caller(ctx), table);
        }
        write(ctx, new Write(table, key, value, encoding, 0, 0, null));
    }

    private void delete(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        write(ctx, new Write(table(ctx), Asked.key(ctx, encoding), null, encoding, 0, 0, null));
    }

    private void write(Context ctx, Write write) throws IOException {
        writes.commit(
                ctx,
                List.of(write),
                200,
                stored -> Json.object(json -> {
                    json.writeNumberField("sequence_number", stored.commit().sequence());
                    WriteResource.place(json, stored.commit());
                }));
    }

    /** Whether a table was created or has entries. */
    private boolean exists(TableName table) throws IOException {
        BlockDb db = node.database();
        if (table.equals(TableName.DEFAULT)
                || db.find(TABLES, table.toString().getBytes(StandardCharsets.UTF_8)) != null) {
            return true;
        }
        try (Cursor cursor = db.snapshot().withExpired().cursor(table, KeyRange.all())) {
            if (cursor.first()) {
                return true;
            }
        }
        NodeShards shards = node.shards();
        return shards != null
                && shards.all().reads().tables(false, null).stream()
                        .anyMatch(each -> each.info().name().equals(table));
    }

    private void create(Caller caller, TableName table) throws IOException {
        if (!caller.isAdmin()) {
            // Another member of the cluster may have created the table a moment ago.
            node.awaitCurrent(Consistency.LINEARIZABLE, 0).join();
            if (exists(table)) {
                return;
            }
            throw new ForbiddenException("there is no table '" + table + "', and creating it requires the role admin");
        }
        try {
            Commit unused = node.createTable(table, TablePolicy.VERSIONED, false, caller.id());
        } catch (RefusedException e) {
            if (e.reason() != RefusedException.Reason.TABLE_CONFLICT) {
                throw e;
            }
            // Somebody else has created it at the same time, with rules of their own.
        }
    }

    private void get(Context ctx) throws IOException {
        TableName table = table(ctx);
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Asked.key(ctx, encoding);
        Revision revision = snapshot(ctx, table).find(table, key);
        if (revision == null) {
            throw ReadResource.notFound(key);
        }
        byte[] value = revision.value();
        if (value == null) {
            throw new ErasedException(revision.erasureSequence());
        }
        check(encoding, key, value);
        LongJson.object(ctx, (json, full) -> {
            json.writeFieldName("value");
            encoding.write(json, value);
            return false;
        });
    }

    private Snapshot snapshot(Context ctx, TableName table) throws IOException {
        Asked.caller(ctx).requireRead(table);
        return node.database().snapshot().announcing(ReadBudget.values(ctx));
    }

    private void store(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        TableName table = table(ctx);
        LongJson.object(
                ctx,
                new Listing(snapshot(ctx, table), table, (json, cursor) -> write(json, encoding, cursor.revision())));
    }

    private void keys(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        TableName table = table(ctx);
        LongJson.array(ctx, new Listing(snapshot(ctx, table), table, (json, cursor) -> {
            byte[] key = cursor.key();
            check(encoding, key, null);
            encoding.write(json, key);
        }));
    }

    private void values(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        TableName table = table(ctx);
        Set<String> asked = JsonBody.listOf(ctx, limits.batchOperations());
        for (String key : asked) {
            byte[] unused = Asked.checkedKey(encoding.decode("a key", key), "a key");
        }
        Snapshot snapshot = snapshot(ctx, table);
        Iterator<String> keys = asked.iterator();
        LongJson.object(ctx, (json, full) -> {
            while (keys.hasNext() && !full.getAsBoolean()) {
                Revision revision = snapshot.find(table, encoding.decode("a key", keys.next()));
                if (revision != null) {
                    write(json, encoding, revision);
                }
            }
            return keys.hasNext();
        });
    }

    /** Writes an entry as a field. An erased value is null. */
    static void write(JsonGenerator json, ByteText encoding, Revision revision) throws IOException {
        byte[] value = revision.value();
        check(encoding, revision.key(), value);
        json.writeFieldName(encoding.show(revision.key()));
        if (value == null) {
            json.writeNull();
        } else {
            encoding.write(json, value);
        }
    }

    /** Refuses bytes that are not text: these answers have no place to say that a single one is in base64. */
    static void check(ByteText encoding, byte[] key, byte @Nullable [] value) {
        if (encoding.able(key, value) != encoding) {
            throw new Problem(
                    Problem.Kind.NOT_ACCEPTABLE,
                    "key '" + Shown.key(key) + "' or its value is not text in UTF-8: add encoding=base64 to the query"
                            + " to get all keys and values in base64");
        }
    }

    /** Writes what a cursor is at. */
    private interface Item {
        void write(JsonGenerator json, Cursor cursor) throws IOException;
    }

    /** The keys of a table, in parts. Between them, nothing is held open. */
    private static final class Listing implements LongJson.Items {
        private final Snapshot snapshot;
        private final TableName table;
        private final Item item;
        private byte @Nullable [] next;

        Listing(Snapshot snapshot, TableName table, Item item) {
            this.snapshot = snapshot;
            this.table = table;
            this.item = item;
        }

        @Override
        public boolean write(JsonGenerator json, BooleanSupplier full) throws IOException {
            try (Cursor cursor = snapshot.cursor(table, KeyRange.between(next, null))) {
                boolean valid = cursor.first();
                while (valid && !full.getAsBoolean()) {
                    item.write(json, cursor);
                    valid = cursor.next();
                }
                next = valid ? cursor.key() : null;
                return valid;
            }
        }
    }
}
