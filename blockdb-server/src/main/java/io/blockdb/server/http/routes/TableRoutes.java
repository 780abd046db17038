package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.StreamingJsonResponse;
import io.blockdb.server.http.TablePaths;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.WriteRequest;
import io.blockdb.server.http.json.WriteRequest.Write;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The simple key-value API, whose paths begin with a table name, such as {@code /{table}/key/{key}}. Reads return plain
 * keys and values, without metadata.
 *
 * <p>Threading: thread-safe.
 */
public final class TableRoutes {
    private final LedgerResolver targets;
    private final SnapshotRead read;
    private final WriteResource writes;
    private final ServerConfig config;

    /**
     * A cache of the tables that are known to have entries, but were never explicitly created. It needs no
     * invalidation, because tables are never dropped.
     */
    private final Set<TableName> implicitTables = ConcurrentHashMap.newKeySet();

    TableRoutes(LedgerResolver targets, SnapshotRead read, WriteResource writes) {
        this.targets = targets;
        this.read = read;
        this.writes = writes;
        this.config = read.config();
    }

    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.PUT, TablePaths.KEY, RouteAccess.WRITE, RequestBodyReader.first(config, this::put)),
                new Route(HandlerType.DELETE, TablePaths.KEY, RouteAccess.WRITE, this::delete),
                new Route(HandlerType.GET, TablePaths.KEY, RouteAccess.READ, targets.key(this::get)),
                new Route(HandlerType.GET, TablePaths.STORE, RouteAccess.READ, targets.all(this::store)),
                new Route(HandlerType.GET, TablePaths.KEYS, RouteAccess.READ, targets.all(this::keys)),
                new Route(
                        HandlerType.POST,
                        TablePaths.KEYS,
                        RouteAccess.READ,
                        RequestBodyReader.first(config, targets.all(this::values))));
    }

    private void put(Context ctx) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        byte[] key = NameValidator.checkedKey(
                HttpArguments.key(ctx, encoding), "the key", config.get(LimitSettings.KEY_SIZE));
        String text = HttpArguments.body(ctx, "value").requiredText("value");
        byte[] value = WriteRequest.checkedValue(encoding.decode("the value", text), "", config);
        byte @Nullable [] unused = WriteResource.requestId(ctx);
        Author onBehalfOf = HttpArguments.onBehalfOf(ctx);
        TableName table = HttpArguments.table(ctx);
        GuardedStore store = LedgerResolver.store(ctx);
        store.check(table, true);
        if (!exists(store, table)) {
            create(store, table);
        }
        write(ctx, new Write(table, key, value, encoding, 0, 0, null), onBehalfOf);
    }

    private void delete(Context ctx) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        write(
                ctx,
                new Write(HttpArguments.table(ctx), HttpArguments.key(ctx, encoding), null, encoding, 0, 0, null),
                HttpArguments.onBehalfOf(ctx));
    }

    private void write(Context ctx, Write write, Author onBehalfOf) throws IOException {
        writes.commit(
                ctx,
                List.of(write),
                onBehalfOf,
                null,
                200,
                written -> json -> EntryJson.commit(json, written.commit()));
    }

    /** Returns whether a table has been explicitly created, or has entries. */
    private boolean exists(GuardedStore store, TableName table) throws IOException {
        if (table.equals(TableName.DEFAULT)
                || implicitTables.contains(table)
                || store.table(table).declared()) {
            return true;
        }
        boolean found = Task.await(store.read(ReadPoint.NOW)).tables(false).stream()
                .anyMatch(each -> each.info().name().equals(table));
        if (found) {
            implicitTables.add(table);
        }
        return found;
    }

    private static void create(GuardedStore store, TableName table) throws IOException {
        store.checkImplicit(table);
        try {
            Commit unused = store.define(new Operation.CreateTable(table, TablePolicy.VERSIONED, false), "");
        } catch (ForbiddenException e) {
            throw new ForbiddenException("there is no table '" + table + "', and creating it requires the role admin");
        } catch (RefusedException e) {
            if (e.reason() != RefusedException.Reason.TABLE_CONFLICT) {
                throw e;
            }
            // Another client has concurrently created the table with different settings, so use that table.
        }
    }

    private void get(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        byte[] key = HttpArguments.key(ctx, encoding);
        read.key(ctx, target, table, key, snapshot -> {
            byte[] value = EntryJson.value(key, snapshot.get(table, key, EntryDetail.VALUE));
            check(encoding, key, value);
            StreamingJsonResponse.object(ctx, (json, full) -> {
                EntryJson.bytes(json, "value", value, encoding);
                return false;
            });
        });
    }

    private void store(Context ctx, LedgerTarget target) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        Item item = (json, entries) -> write(json, encoding, entries.entry().revision());
        read.at(
                ctx,
                target,
                SnapshotRead.current(ctx),
                snapshot -> StreamingJsonResponse.object(
                        ctx, new Listing(snapshot, HttpArguments.table(ctx), EntryDetail.VALUE, item)));
    }

    private void keys(Context ctx, LedgerTarget target) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        Item item = (json, entries) -> {
            check(encoding, entries.key(), null);
            encoding.write(json, entries.key());
        };
        read.at(
                ctx,
                target,
                SnapshotRead.current(ctx),
                snapshot -> StreamingJsonResponse.array(
                        ctx, new Listing(snapshot, HttpArguments.table(ctx), EntryDetail.KEY, item)));
    }

    private void values(Context ctx, LedgerTarget target) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        TableName table = HttpArguments.table(ctx);
        List<byte[]> requestedKeys =
                JsonBody.listOf(RequestBodyReader.of(ctx), config.get(LimitSettings.BATCH_OPERATIONS)).stream()
                        .distinct()
                        .map(key -> NameValidator.checkedKey(encoding.decode("a key", key), "a key"))
                        .toList();
        Iterator<byte[]> keys = requestedKeys.iterator();
        read.at(
                ctx,
                target,
                SnapshotRead.current(ctx).only(table, requestedKeys),
                snapshot -> StreamingJsonResponse.object(ctx, (json, full) -> {
                    while (keys.hasNext() && !full.getAsBoolean()) {
                        Entry entry = snapshot.get(table, keys.next(), EntryDetail.VALUE);
                        if (entry != null) {
                            write(json, encoding, entry.revision());
                        }
                    }
                    return keys.hasNext();
                }));
    }

    /** Writes an entry as a JSON field whose name is its key. An erased value is written as null. */
    private static void write(JsonGenerator json, JsonByteEncoding encoding, Revision revision) throws IOException {
        check(encoding, revision.key(), revision.value());
        EntryJson.bytes(json, encoding.show(revision.key()), revision.value(), encoding);
    }

    /**
     * Rejects a key or value that is not valid UTF-8, unless base64 was requested. These responses cannot mark a single
     * entry as base64.
     */
    private static void check(JsonByteEncoding encoding, byte[] key, byte @Nullable [] value) {
        if (encoding.orBase64(key, value) != encoding) {
            throw new HttpProblem(
                    HttpProblem.Kind.NOT_ACCEPTABLE,
                    "key '" + InputSanitizer.key(key)
                            + "' or its value is not text in UTF-8: add encoding=base64 to the query"
                            + " to get all keys and values in base64");
        }
    }

    /** A callback that writes a scan's current entry as JSON. */
    private interface Item {
        void write(JsonGenerator json, ScanCursor entries) throws IOException;
    }

    /**
     * Streams a table's entries in chunks. Each chunk opens a new scan of the same snapshot, so no scan stays open
     * while the client reads.
     */
    private static final class Listing implements StreamingJsonResponse.Items {
        private final StoreSnapshot snapshot;
        private final TableName table;
        private final EntryDetail detail;
        private final Item item;
        private byte @Nullable [] next;

        /** The number of keys in the previous chunk, as a size hint for the next scan. */
        private int expected = StoreScan.MANY;

        Listing(StoreSnapshot snapshot, TableName table, EntryDetail detail, Item item) {
            this.snapshot = snapshot;
            this.table = table;
            this.detail = detail;
            this.item = item;
        }

        @Override
        public boolean write(JsonGenerator json, BooleanSupplier full) throws IOException {
            try (ScanCursor entries =
                    snapshot.scan(new StoreScan(table, KeyRange.between(next, null), detail, false, false, expected))) {
                boolean more = entries.next();
                for (expected = 0; more && !full.getAsBoolean(); expected++) {
                    item.write(json, entries);
                    more = entries.next();
                }
                next = more ? entries.key() : null;
                return more;
            }
        }
    }
}
