package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.BlockService;
import io.blockdb.server.proofs.LedgerTarget;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * The routes that serve a ledger's blocks: their headers, and the Merkle leaf data of their entries.
 *
 * <p>Threading: thread-safe.
 */
record BlockResource(LedgerResolver targets, SnapshotRead reading, BlockService blocks) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/ledger/blocks", RouteAccess.AUDIT, targets.ledger(this::list)),
                new Route(
                        HandlerType.GET,
                        "/api/v1/ledger/blocks/{height}",
                        RouteAccess.AUDIT,
                        targets.ledger(this::one)));
    }

    private void list(Context ctx, LedgerTarget target) throws IOException {
        long from = HttpArguments.number(ctx, "from", 0, Long.MAX_VALUE, 0);
        int limit = reading.limit(ctx);
        RequestMemory.of(ctx).awaitTurn();
        BlockService.Headers headers = blocks.headers(target, from, limit);
        HttpReplies.large(ctx, json -> {
            json.writeStringField("ledger_id", target.ledger());
            json.writeArrayFieldStart("blocks");
            for (BlockHeader header : headers.page()) {
                json.writeStartObject();
                header(json, header);
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writePOJOField("next", headers.next());
        });
    }

    private void one(Context ctx, LedgerTarget target) throws IOException {
        boolean values = HttpArguments.flag(ctx, "values");
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        long height = height(ctx.pathParam("height"));
        RequestMemory.of(ctx).awaitTurn();
        BlockService.Block block = blocks.block(target, height, values);
        HttpReplies.large(ctx, json -> {
            json.writeStringField("ledger_id", target.ledger());
            header(json, block.header());
            json.writeArrayFieldStart("entries");
            long sequence = block.header().firstSequence();
            for (BlockService.Leaf leaf : block.entries()) {
                entry(json, sequence++, leaf, encoding);
            }
            json.writeEndArray();
        });
    }

    private static long height(String text) {
        try {
            long height = Long.parseLong(text);
            if (height >= 0) {
                return height;
            }
        } catch (NumberFormatException e) {
            throw HttpProblem.invalid(
                    "a block's height must be a whole number, is '" + InputSanitizer.text(text) + "'");
        }
        throw HttpProblem.invalid("a block's height must be 0 or more, is " + InputSanitizer.text(text));
    }

    /** Writes the fields of a block header, followed by the encoded header in base64. */
    private static void header(JsonGenerator json, BlockHeader header) throws IOException {
        json.writeNumberField("height", header.height());
        json.writeStringField("block_hash", header.hash().toString());
        json.writeStringField("previous_hash", header.previousHash().toString());
        json.writeStringField("entries_root", header.entriesRoot().toString());
        json.writeNumberField("first_sequence", header.firstSequence());
        json.writeNumberField("entry_count", header.entryCount());
        json.writeNumberField("timestamp", header.timestamp());
        json.writeFieldName("header");
        json.writeBinary(header.encode());
    }

    private static void entry(JsonGenerator json, long sequence, BlockService.Leaf entry, JsonByteEncoding encoding)
            throws IOException {
        EntryLeaf leaf = entry.parsed();
        JsonByteEncoding shown = encoding.orBase64(leaf.key(), entry.value());
        json.writeStartObject();
        json.writeNumberField("sequence_number", sequence);
        json.writeBinaryField("entry", entry.bytes());
        json.writeStringField("kind", leaf.kind() == EntryLeaf.KIND_PUT ? "put" : "delete");
        json.writeStringField("table", leaf.table().toString());
        EntryJson.key(json, leaf.key(), shown);
        json.writeStringField("author", leaf.author());
        json.writeNumberField("expires_at", leaf.expiresAt());
        json.writeBooleanField("joined", leaf.joined());
        json.writeStringField("value_digest", leaf.valueDigest().toString());
        if (entry.erased()) {
            json.writeBooleanField("erased", true);
        } else if (entry.value() != null) {
            EntryJson.bytes(json, "value", entry.value(), shown);
            json.writeBinaryField("salt", entry.salt());
        }
        json.writeEndObject();
    }
}
