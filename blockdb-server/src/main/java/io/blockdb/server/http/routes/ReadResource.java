package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.proof.Receipt;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.EntityTags;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.PaginationCursor;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.service.Consistency;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The routes that read a key's value, a key's history, and the values of many keys.
 *
 * <p>Threading: thread-safe.
 */
record ReadResource(LedgerResolver targets, SnapshotRead reading, ProofService proofs) {
    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.GET,
                        "/api/v1/get/<key>",
                        RouteAccess.READ,
                        List.of(ContentNegotiation.JSON, ContentNegotiation.OCTETS),
                        targets.key(this::get)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/lookup",
                        RouteAccess.READ,
                        RequestBodyReader.first(reading.config(), targets.all(this::lookup))),
                new Route(HandlerType.GET, "/api/v1/history/<key>", RouteAccess.READ, targets.key(this::history)));
    }

    private void get(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        byte[] key = HttpArguments.key(ctx, encoding);
        boolean raw = HttpArguments.flag(ctx, "raw") || ContentNegotiation.prefersOctets(ctx);
        boolean proved = HttpArguments.flag(ctx, "receipt");
        ReadPoint at = SnapshotRead.asked(ctx, target, true).only(table, key);
        reading.at(ctx, target, at, snapshot -> {
            Entry found = snapshot.get(table, key, raw ? EntryDetail.PLACE : EntryDetail.AUTHOR);
            ReadNotes notes = target.store().notes().ofKey(table, at, key, found != null);
            if (found == null) {
                throw EntryJson.notFound(key).with(notes);
            }
            byte[] value = EntryJson.value(key, found);
            long sequence = found.revision().sequence();
            ctx.header("Cache-Control", "no-cache");
            if (!notes.breaks().isEmpty()) {
                ctx.header(HttpForwarder.BREAKS, Integer.toString(notes.breaks().size()));
            }
            String representation =
                    raw ? ":raw" : (encoding == JsonByteEncoding.BASE64 ? ":base64" : "") + (proved ? ":receipt" : "");
            if (EntityTags.isKnown(
                    ctx, "W/\"" + found.requirePlace().blockHash() + ":" + sequence + representation + "\"")) {
                ctx.status(304).contentType(raw ? ContentNegotiation.OCTETS : ContentNegotiation.JSON);
            } else if (raw) {
                HttpReplies.bytes(ctx, ContentNegotiation.OCTETS, value);
                // Makes browsers save the value instead of showing it as a page of this server.
                ctx.header("Content-Disposition", "attachment");
                ctx.header("Content-Security-Policy", "sandbox; default-src 'none'");
            } else {
                HttpReplies.large(ctx, json -> {
                    EntryJson.got(json, found, encoding);
                    Json.notes(json, notes);
                    if (proved) {
                        RequestMemory.of(ctx).awaitTurn();
                        json.writeFieldName("receipt");
                        Receipt receipt = proofs.receipt(target, table, key, sequence, false);
                        Json.embed(json, Objects.requireNonNull(receipt)::writeJson);
                    }
                });
            }
        });
    }

    private void lookup(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        ServerConfig config = reading.config();
        List<byte[]> keys =
                JsonBody.listOf(RequestBodyReader.of(ctx), config.get(LimitSettings.BATCH_OPERATIONS)).stream()
                        .limit(config.get(LimitSettings.PAGE_ENTRIES))
                        .map(key -> NameValidator.checkedKey(encoding.decode("a key", key), "a key"))
                        .toList();
        ReadPoint at = SnapshotRead.asked(ctx, target, false).only(table, keys);
        reading.at(
                ctx,
                target,
                at,
                snapshot -> HttpReplies.large(ctx, json -> {
                    int count = 0;
                    List<byte[]> absent = new ArrayList<>();
                    json.writeArrayFieldStart("entries");
                    for (long bytes = 0; count < keys.size() && bytes < config.get(LimitSettings.PAGE_SIZE); count++) {
                        Entry entry = snapshot.get(table, keys.get(count), EntryDetail.VALUE);
                        if (entry == null) {
                            absent.add(keys.get(count));
                        } else {
                            bytes += EntryJson.listed(json, entry, encoding);
                        }
                    }
                    json.writeEndArray();
                    json.writeNumberField("count", count);
                    Json.notes(json, target.store().notes().ofKeys(table, at, absent));
                }));
    }

    private void history(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        byte[] key = HttpArguments.key(ctx, encoding);
        ServerConfig config = reading.config();
        int limitMax = config.get(LimitSettings.PAGE_ENTRIES);
        int limit = (int) HttpArguments.number(ctx, "limit", 1, limitMax, limitMax);
        String ledger = target.ledger();
        String from = ctx.queryParam("cursor");
        boolean reverse = HttpArguments.flag(ctx, "reverse");
        long start = reverse ? Long.MAX_VALUE : 0;
        long first = from == null ? start : PaginationCursor.parse(from, ledger).nextRevision(reverse);
        long bytesMax = config.get(LimitSettings.PAGE_SIZE);
        reading.key(ctx, target, table, key, snapshot -> {
            StoreSnapshot.History page = reverse
                    ? snapshot.reversedHistory(table, key, first, limit, bytesMax)
                    : snapshot.history(table, key, first, limit, bytesMax);
            // Opening the snapshot has already waited for the requested consistency, so a local read is enough for the
            // warnings.
            ReadPoint end =
                    SnapshotRead.asked(ctx, target, true).only(table, key).consistency(Consistency.EVENTUAL, 0);
            ReadNotes notes = from == null ? target.store().notes().ofChanges(table, null, end) : ReadNotes.NONE;
            if (page.revisions().isEmpty()) {
                throw EntryJson.notFound(key).with(notes);
            }
            HttpReplies.large(ctx, json -> {
                EntryJson.key(json, key, encoding);
                json.writeStringField("table", table.toString());
                json.writeStringField("ledger_id", ledger);
                Json.notes(json, notes);
                json.writeArrayFieldStart("revisions");
                for (Entry revision : page.revisions()) {
                    EntryJson.past(json, revision, encoding);
                }
                json.writeEndArray();
                json.writeStringField(
                        "cursor",
                        page.next() < 0
                                ? null
                                : PaginationCursor.ofHistory(ledger, page.next(), reverse)
                                        .text());
            });
        });
    }
}
