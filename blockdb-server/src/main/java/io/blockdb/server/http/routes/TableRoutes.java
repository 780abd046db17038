package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.LongJson;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.TablePaths;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.http.json.WriteRequest;
import io.blockdb.server.http.json.WriteRequest.Write;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.net.Shown;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.At;
import io.blockdb.service.Detail;
import io.blockdb.service.Entries;
import io.blockdb.service.Entry;
import io.blockdb.service.Moment;
import io.blockdb.service.Scan;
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
 * Tables as paths, for clients that know no more than that: {@code /{table}/key/{key}}. The answers are plain keys and
 * values.
 *
 * <p>Threading: any thread.
 */
public final class TableRoutes {
    private final Targets targets;
    private final Reading reading;
    private final WriteResource writes;
    private final ServerConfig.Limits limits;

    /** Tables that have entries, but were never created. No table goes away again. */
    private final Set<TableName> used = ConcurrentHashMap.newKeySet();

    TableRoutes(Targets targets, Reading reading, WriteResource writes) {
        this.targets = targets;
        this.reading = reading;
        this.writes = writes;
        this.limits = reading.limits();
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.PUT, TablePaths.KEY, Access.WRITE, Body.first(limits, this::put)),
                new Route(HandlerType.DELETE, TablePaths.KEY, Access.WRITE, this::delete),
                new Route(HandlerType.GET, TablePaths.KEY, Access.READ, targets.key(this::get)),
                new Route(HandlerType.GET, TablePaths.STORE, Access.READ, targets.all(this::store)),
                new Route(HandlerType.GET, TablePaths.KEYS, Access.READ, targets.all(this::keys)),
                new Route(
                        HandlerType.POST, TablePaths.KEYS, Access.READ, Body.first(limits, targets.all(this::values))));
    }

    private void put(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Names.checkedKey(Asked.key(ctx, encoding), "the key", limits.keySize());
        String text = Asked.body(ctx, "value").needed("value");
        byte[] value = WriteRequest.checkedValue(encoding.decode("the value", text), "", limits);
        byte @Nullable [] unused = WriteResource.requestId(ctx);
        TableName table = Asked.table(ctx);
        GuardedStore store = Targets.store(ctx);
        store.check(table, true);
        if (!exists(store, table)) {
            create(store, table);
        }
        write(ctx, new Write(table, key, value, encoding, 0, 0, null));
    }

    private void delete(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        write(ctx, new Write(Asked.table(ctx), Asked.key(ctx, encoding), null, encoding, 0, 0, null));
    }

    private void write(Context ctx, Write write) throws IOException {
        writes.commit(
                ctx, List.of(write), 200, written -> Json.object(json -> EntryJson.commit(json, written.commit())));
    }

    /** Whether a table was created or has entries. */
    private boolean exists(GuardedStore store, TableName table) throws IOException {
        if (table.equals(TableName.DEFAULT)
                || used.contains(table)
                || store.table(table).declared()) {
            return true;
        }
        boolean found = Task.await(store.read(At.NOW)).tables(false).stream()
                .anyMatch(each -> each.info().name().equals(table));
        if (found) {
            used.add(table);
        }
        return found;
    }

    private static void create(GuardedStore store, TableName table) throws IOException {
        try {
            Commit unused = store.define(new Operation.CreateTable(table, TablePolicy.VERSIONED, false), "");
        } catch (ForbiddenException e) {
            throw new ForbiddenException("there is no table '" + table + "', and creating it requires the role admin");
        } catch (RefusedException e) {
            if (e.reason() != RefusedException.Reason.TABLE_CONFLICT) {
                throw e;
            }
            // Somebody else has created it at the same time, with rules of their own.
        }
    }

    private void get(Context ctx, Target target) throws IOException {
        TableName table = Asked.table(ctx);
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Asked.key(ctx, encoding);
        reading.key(ctx, target, table, key, moment -> {
            byte[] value = EntryJson.value(key, moment.get(table, key, Detail.VALUE));
            check(encoding, key, value);
            LongJson.object(ctx, (json, full) -> {
                EntryJson.bytes(json, "value", value, encoding);
                return false;
            });
        });
    }

    private void store(Context ctx, Target target) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        Item item = (json, entries) -> write(json, encoding, entries.entry().revision());
        reading.at(
                ctx,
                target,
                Reading.current(ctx),
                moment -> LongJson.object(ctx, new Listing(moment, Asked.table(ctx), Detail.VALUE, item)));
    }

    private void keys(Context ctx, Target target) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        Item item = (json, entries) -> {
            check(encoding, entries.key(), null);
            encoding.write(json, entries.key());
        };
        reading.at(
                ctx,
                target,
                Reading.current(ctx),
                moment -> LongJson.array(ctx, new Listing(moment, Asked.table(ctx), Detail.KEY, item)));
    }

    private void values(Context ctx, Target target) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        TableName table = Asked.table(ctx);
        List<byte[]> asked = JsonBody.listOf(Body.of(ctx), limits.batchOperations()).stream()
                .map(key -> Names.checkedKey(encoding.decode("a key", key), "a key"))
                .toList();
        Iterator<byte[]> keys = asked.iterator();
        reading.at(
                ctx,
                target,
                Reading.current(ctx).only(table, asked),
                moment -> LongJson.object(ctx, (json, full) -> {
                    while (keys.hasNext() && !full.getAsBoolean()) {
                        Entry entry = moment.get(table, keys.next(), Detail.VALUE);
                        if (entry != null) {
                            write(json, encoding, entry.revision());
                        }
                    }
                    return keys.hasNext();
                }));
    }

    /** Writes an entry as a field. An erased value is null. */
    private static void write(JsonGenerator json, ByteText encoding, Revision revision) throws IOException {
        check(encoding, revision.key(), revision.value());
        EntryJson.bytes(json, encoding.show(revision.key()), revision.value(), encoding);
    }

    /** Refuses bytes that are not text: these answers have no place to say that a single one is in base64. */
    private static void check(ByteText encoding, byte[] key, byte @Nullable [] value) {
        if (encoding.able(key, value) != encoding) {
            throw new Problem(
                    Problem.Kind.NOT_ACCEPTABLE,
                    "key '" + Shown.key(key) + "' or its value is not text in UTF-8: add encoding=base64 to the query"
                            + " to get all keys and values in base64");
        }
    }

    /** Writes the entry that a listing is at. */
    private interface Item {
        void write(JsonGenerator json, Entries entries) throws IOException;
    }

    /** The keys of a table, in parts. Between them, nothing is held open. */
    private static final class Listing implements LongJson.Items {
        private final Moment moment;
        private final TableName table;
        private final Detail detail;
        private final Item item;
        private byte @Nullable [] next;

        /** About how many keys fill a part. */
        private int expected = Scan.MANY;

        Listing(Moment moment, TableName table, Detail detail, Item item) {
            this.moment = moment;
            this.table = table;
            this.detail = detail;
            this.item = item;
        }

        @Override
        public boolean write(JsonGenerator json, BooleanSupplier full) throws IOException {
            try (Entries entries =
                    moment.scan(new Scan(table, KeyRange.between(next, null), detail, false, false, expected))) {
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
