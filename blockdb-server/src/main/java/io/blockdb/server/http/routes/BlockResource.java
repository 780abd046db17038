package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.ledgers.Blocks;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.net.Shown;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Serves the blocks of the ledger: headers, and the leaf data of their entries.
 *
 * <p>Threading: any thread.
 */
record BlockResource(Targets targets, Reading reading, Blocks blocks) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/ledger/blocks", Access.AUDIT, targets.ledger(this::list)),
                new Route(HandlerType.GET, "/api/v1/ledger/blocks/{height}", Access.AUDIT, targets.ledger(this::one)));
    }

    private void list(Context ctx, Target target) throws IOException {
        long from = Asked.number(ctx, "from", 0, Long.MAX_VALUE, 0);
        int limit = reading.limit(ctx);
        RequestMemory.of(ctx).awaitTurn();
        Blocks.Headers headers = blocks.headers(target, from, limit);
        Replies.large(ctx, json -> {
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

    private void one(Context ctx, Target target) throws IOException {
        boolean values = Asked.truth(ctx, "values");
        ByteText encoding = Asked.encoding(ctx);
        long height = height(ctx.pathParam("height"));
        RequestMemory.of(ctx).awaitTurn();
        Blocks.Block block = blocks.block(target, height, values);
        Replies.large(ctx, json -> {
            json.writeStringField("ledger_id", target.ledger());
            header(json, block.header());
            json.writeArrayFieldStart("entries");
            long sequence = block.header().firstSequence();
            for (Blocks.Leaf leaf : block.entries()) {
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
            throw Problem.invalid("a block's height must be a whole number, is '" + Shown.text(text) + "'");
        }
        throw Problem.invalid("a block's height must be 0 or more, is " + Shown.text(text));
    }

    /** Writes what is known about a block without its entries. */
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

    private static void entry(JsonGenerator json, long sequence, Blocks.Leaf entry, ByteText encoding)
            throws IOException {
        EntryLeaf leaf = entry.parsed();
        ByteText shown = encoding.able(leaf.key(), entry.value());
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
