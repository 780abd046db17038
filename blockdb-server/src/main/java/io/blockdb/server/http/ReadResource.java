package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.ErasedException;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.proof.Receipt;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.Node;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * Reads the value and the history of a key.
 *
 * <p>Threading: any thread.
 */
final class ReadResource {
    /** The context attribute with the height that {@code at} means for the key, if it names a moment of all shards. */
    static final String HEIGHT = "io.blockdb.height";

    private final Node node;
    private final ServerConfig.Limits limits;

    ReadResource(Node node, ServerConfig.Limits limits) {
        this.node = node;
        this.limits = limits;
    }

    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.GET,
                        "/api/v1/get/<key>",
                        Access.READ,
                        List.of(Negotiation.JSON, Negotiation.OCTETS),
                        CurrentReads.first(node, this::get)),
                new Route(
                        HandlerType.GET,
                        "/api/v1/history/<key>",
                        Access.READ,
                        CurrentReads.first(node, this::history)));
    }

    private void get(Context ctx) throws IOException {
        BlockDb db = Ledgers.asked(ctx, node);
        TableName table = Asked.table(ctx);
        Asked.caller(ctx).requireRead(table);
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Asked.key(ctx, encoding);
        Revision revision = snapshot(ctx, db).announcing(ReadBudget.values(ctx)).find(table, key);
        if (revision == null) {
            throw notFound(key);
        }
        byte[] value = revision.value();
        if (value == null) {
            throw new ErasedException(revision.erasureSequence());
        }
        BlockInfo block = db.blockOf(revision.sequence());
        ctx.header("Cache-Control", "no-cache");
        boolean raw = Asked.truth(ctx, "raw") || Negotiation.prefersOctets(ctx);
        boolean proved = Asked.truth(ctx, "receipt");
        String form = raw ? Negotiation.OCTETS : Negotiation.JSON;
        String shape = raw ? ":raw" : (encoding == ByteText.BASE64 ? ":base64" : "") + (proved ? ":receipt" : "");
        if (EntityTags.isKnown(ctx, "W/\"" + block.hash() + ":" + revision.sequence() + shape + "\"")) {
            ctx.status(304).contentType(form);
            return;
        }
        if (raw) {
            AnswerBudget.count(ctx, value.length);
            // Makes browsers save the value instead of showing it as a page of this server.
            ctx.header("Content-Disposition", "attachment");
            ctx.header("Content-Security-Policy", "sandbox; default-src 'none'");
            ctx.contentType(form).result(Pieces.of(value).stream());
            return;
        }
        Receipt receipt = null;
        if (proved) {
            ReadBudget.awaitTurn(ctx);
            receipt = db.receipt(revision.sequence());
        }
        Receipt proof = receipt;
        ByteText shown = encoding.able(key, value);
        ctx.contentType(form).result(Json.success(ctx, json -> {
            json.writeFieldName("key");
            shown.write(json, key);
            json.writeFieldName("value");
            shown.write(json, value);
            json.writeFieldName("data");
            shown.write(json, value);
            json.writeStringField("encoding", shown.label());
            json.writeStringField("table", table.toString());
            json.writeStringField("ledger_id", Ledgers.id(db));
            json.writeNumberField("sequence_number", revision.sequence());
            place(json, block);
            if (revision.expiresAt() != 0) {
                json.writeNumberField("expires_at", revision.expiresAt());
            }
            if (proof != null) {
                json.writeFieldName("receipt");
                json.writeRawValue(proof.toJson());
            }
        }));
    }

    static Problem notFound(byte[] key) {
        return new Problem(Problem.Kind.NOT_FOUND, "Key '" + Shown.key(key) + "' not found");
    }

    /** Writes the position of a block. */
    static void place(JsonGenerator json, BlockInfo block) throws IOException {
        json.writeNumberField("height", block.height());
        json.writeStringField("block_hash", block.hash().toString());
        json.writeNumberField("timestamp", block.timestamp());
    }

    /**
     * The state of the database that the query asks for: the current one, or that at the height or time given by
     * {@code at}.
     */
    static Snapshot snapshot(Context ctx, BlockDb db) throws IOException {
        String at = ctx.queryParam("at");
        if (at == null) {
            return db.snapshot();
        }
        Long height = ctx.attribute(HEIGHT);
        if (height != null) {
            return db.snapshotAt(height);
        }
        boolean isTime = at.indexOf('-', 1) > 0;
        long moment = isTime ? Asked.time("at", at) : Asked.number(ctx, "at", 0, Long.MAX_VALUE, -1);
        try {
            return isTime ? db.snapshotAtTime(moment) : db.snapshotAt(moment);
        } catch (IllegalArgumentException e) {
            throw new Problem(Problem.Kind.NOT_FOUND, String.valueOf(e.getMessage()));
        }
    }

    private void history(Context ctx) throws IOException {
        BlockDb db = Ledgers.asked(ctx, node);
        TableName table = Asked.table(ctx);
        Asked.caller(ctx).requireRead(table);
        ByteText encoding = Asked.encoding(ctx);
        byte[] key = Asked.key(ctx, encoding);
        int limit = (int) Asked.number(ctx, "limit", 1, limits.pageEntries(), limits.pageEntries());
        String from = ctx.queryParam("cursor");
        long first = from == null ? 0 : PageCursor.parse(from, Ledgers.id(db)).nextRevision();
        HistoryPage page =
                db.snapshot().announcing(ReadBudget.values(ctx)).history(table, key, first, limit, limits.pageSize());
        if (page.revisions().isEmpty()) {
            throw notFound(key);
        }
        InputStream body = Json.success(ctx, json -> {
            ByteText shown = encoding.able(key, null);
            json.writeFieldName("key");
            shown.write(json, key);
            json.writeStringField("encoding", shown.label());
            json.writeStringField("table", table.toString());
            json.writeStringField("ledger_id", Ledgers.id(db));
            json.writeArrayFieldStart("revisions");
            for (Revision revision : page.revisions()) {
                revision(json, revision, db.blockOf(revision.sequence()), encoding);
            }
            json.writeEndArray();
            json.writeStringField(
                    "cursor",
                    page.next() < 0 ? null : new PageCursor(Ledgers.id(db), -1, page.next(), new byte[0]).text());
        });
        ctx.contentType("application/json").result(body);
    }

    private static void revision(JsonGenerator json, Revision revision, BlockInfo block, ByteText encoding)
            throws IOException {
        byte[] value = revision.value();
        ByteText shown = encoding.able(value, null);
        json.writeStartObject();
        json.writeNumberField("sequence_number", revision.sequence());
        place(json, block);
        json.writeStringField("kind", revision.state() == Revision.State.DELETED ? "delete" : "put");
        json.writeFieldName("value");
        if (value == null) {
            json.writeNull();
        } else {
            shown.write(json, value);
        }
        json.writeStringField("encoding", shown.label());
        if (revision.expiresAt() != 0) {
            json.writeNumberField("expires_at", revision.expiresAt());
        }
        if (revision.state() == Revision.State.ERASED) {
            json.writeNumberField("erasure_sequence", revision.erasureSequence());
        }
        json.writeEndObject();
    }
}
