package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.EntityTags;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.PageCursor;
import io.blockdb.server.ledgers.Proofs;
import io.blockdb.server.ledgers.Target;
import io.blockdb.service.Detail;
import io.blockdb.service.Entry;
import io.blockdb.service.Moment;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * Reads the value and the history of a key.
 *
 * <p>Threading: any thread.
 */
record ReadResource(Targets targets, Reading reading, Proofs proofs) {
    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.GET,
                        "/api/v1/get/<key>",
                        Access.READ,
                        List.of(Negotiation.JSON, Negotiation.OCTETS),
                        targets.key(this::get)),
                new Route(HandlerType.GET, "/api/v1/history/<key>", Access.READ, targets.key(this::history)));
    }

    private void get(Context ctx, Target target) throws IOException {
        TableName table = Asked.table(ctx);
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Asked.key(ctx, encoding);
        boolean raw = Asked.truth(ctx, "raw") || Negotiation.prefersOctets(ctx);
        boolean proved = Asked.truth(ctx, "receipt");
        reading.key(ctx, target, table, key, moment -> {
            Entry found = moment.get(table, key, raw ? Detail.PLACE : Detail.AUTHOR);
            byte[] value = EntryJson.value(key, found);
            Entry entry = Objects.requireNonNull(found);
            long sequence = entry.revision().sequence();
            ctx.header("Cache-Control", "no-cache");
            String shape = raw ? ":raw" : (encoding == ByteText.BASE64 ? ":base64" : "") + (proved ? ":receipt" : "");
            if (EntityTags.isKnown(ctx, "W/\"" + entry.requirePlace().blockHash() + ":" + sequence + shape + "\"")) {
                ctx.status(304).contentType(raw ? Negotiation.OCTETS : Negotiation.JSON);
            } else if (raw) {
                Replies.bytes(ctx, Negotiation.OCTETS, value);
                // Makes browsers save the value instead of showing it as a page of this server.
                ctx.header("Content-Disposition", "attachment");
                ctx.header("Content-Security-Policy", "sandbox; default-src 'none'");
            } else {
                Replies.large(ctx, json -> {
                    EntryJson.got(json, entry, encoding);
                    if (proved) {
                        RequestMemory.of(ctx).awaitTurn();
                        json.writeFieldName("receipt");
                        json.writeRawValue(Objects.requireNonNull(proofs.receipt(target, table, key, sequence, false))
                                .toJson());
                    }
                });
            }
        });
    }

    private void history(Context ctx, Target target) throws IOException {
        TableName table = Asked.table(ctx);
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Asked.key(ctx, encoding);
        ServerConfig.Limits limits = reading.limits();
        int limit = (int) Asked.number(ctx, "limit", 1, limits.pageEntries(), limits.pageEntries());
        String ledger = target.ledger();
        String from = ctx.queryParam("cursor");
        long first = from == null ? 0 : PageCursor.parse(from, ledger).nextRevision();
        reading.key(ctx, target, table, key, moment -> {
            Moment.History page = moment.history(table, key, first, limit, limits.pageSize());
            if (page.revisions().isEmpty()) {
                throw EntryJson.notFound(key);
            }
            Replies.large(ctx, json -> {
                EntryJson.key(json, key, encoding);
                json.writeStringField("table", table.toString());
                json.writeStringField("ledger_id", ledger);
                json.writeArrayFieldStart("revisions");
                for (Entry revision : page.revisions()) {
                    EntryJson.past(json, revision, encoding);
                }
                json.writeEndArray();
                json.writeStringField(
                        "cursor", page.next() < 0 ? null : new PageCursor(ledger, -1, page.next(), new byte[0]).text());
            });
        });
    }
}
