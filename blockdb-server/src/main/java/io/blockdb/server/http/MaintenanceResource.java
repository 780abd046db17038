package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Erasure;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.Revision;
import io.blockdb.db.RootClaim;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.server.node.ErasedOn;
import io.blockdb.server.node.Node;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the database and erases values.
 *
 * <p>Threading: any thread; one verification at a time.
 */
final class MaintenanceResource {
    static final int BODY_BYTES_MAX = 256 << 10;

    /** How long an erasure waits for the members of the cluster. Clients give up later. */
    private static final long ERASE_WAIT_MILLIS = 10_000;

    private static final long ERASE_WAIT_MILLIS_MAX = 600_000;

    private final Node node;
    private final Integrity integrity;
    private final AtomicBoolean verifying = new AtomicBoolean();

    MaintenanceResource(Node node, Integrity integrity) {
        this.node = node;
        this.integrity = integrity;
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.POST, "/verify", Access.AUDIT, Body.first(BODY_BYTES_MAX, this::verify)),
                new Route(HandlerType.POST, "/api/v1/erase", Access.ADMIN, Body.first(BODY_BYTES_MAX, this::erase)),
                new Route(HandlerType.GET, "/api/v1/erasures", Access.AUDIT, this::erasures));
    }

    private void verify(Context ctx) throws IOException {
        VerifyScope scope = scope(ctx);
        if (!verifying.compareAndSet(false, true)) {
            throw Integrity.busy();
        }
        try {
            answer(ctx, integrity.verify(Ledgers.asked(ctx, node), scope), scope, List.of());
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(String.valueOf(e.getMessage()));
        } finally {
            verifying.set(false);
        }
    }

    /** What the body of a request asks to verify. */
    static VerifyScope scope(Context ctx) {
        JsonBody body = JsonBody.of(
                ctx,
                "checkpoint",
                "checkpoint_name",
                "checkpoints",
                "checkpoint_names",
                "verifier_keys",
                "from",
                "quick",
                "table",
                "key",
                "encoding");
        VerifyScope scope;
        try {
            scope = new VerifyScope(body.number("from", 0), body.truth("quick", false));
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(String.valueOf(e.getMessage()));
        }
        String table = body.text("table");
        String key = body.text("key");
        if (key != null) {
            byte[] only = ByteText.named(body.text("encoding")).decode("key", key);
            scope = scope.withKey(Asked.table(table), Asked.checkedKey(only, "the key"));
        } else if (table != null) {
            scope = scope.withTable(Asked.table(table));
        }
        return scope.withClaims(claims(body));
    }

    /**
     * The checkpoints to compare the ledger with, each with its name in reports and the keys that must have signed it.
     */
    private static List<RootClaim> claims(JsonBody body) {
        List<RootClaim> claims = new ArrayList<>();
        String one = body.text("checkpoint");
        if (one != null) {
            claims.add(claim(one, body.text("checkpoint_name"), body));
        }
        List<String> names = body.texts("checkpoint_names");
        for (String note : body.texts("checkpoints")) {
            int number = claims.size() - (one == null ? 0 : 1);
            claims.add(claim(note, number < names.size() ? names.get(number) : null, body));
        }
        return claims;
    }

    private static RootClaim claim(String note, @Nullable String name, JsonBody body) {
        String signers = body.text("verifier_keys");
        List<String> keys = signers == null ? List.of() : List.of(signers.split(",", -1));
        return new Reporter.Claim(name == null ? "the request's checkpoint" : name, note, keys).parsed();
    }

    /** @param shards the parts of the report; empty if it is about one ledger */
    static void answer(Context ctx, VerifyReport report, VerifyScope scope, List<ShardReport> shards) {
        ctx.contentType("application/json").result(Json.success(json -> {
            counts(json, report);
            if (!report.valid()) {
                failures(json, report, shards);
            }
            texts(json, "not_checked", scope.notChecked());
            texts(json, "notes", report.notes());
            if (!shards.isEmpty()) {
                shards(json, shards);
            }
        }));
    }

    private static void counts(JsonGenerator json, VerifyReport report) throws IOException {
        json.writeBooleanField("blockchain_valid", report.valid());
        json.writeNumberField("blocks_verified", report.blocks());
        json.writeNumberField("entries_verified", report.entries());
        json.writeNumberField("bytes_verified", report.bytes());
        json.writeBooleanField("direct_reads", report.direct());
        json.writeNumberField("verification_time_ms", report.micros() / 1000);
    }

    private static void failures(JsonGenerator json, VerifyReport report, List<ShardReport> shards) throws IOException {
        Map<VerifyReport.Failure, Integer> shardOf = ShardReport.shardsOfFailures(shards);
        VerifyReport.Failure first = report.failures().get(0);
        json.writeFieldName("first_failure");
        failure(json, first, shardOf.get(first));
        json.writeArrayFieldStart("failures");
        for (VerifyReport.Failure failure : report.failures()) {
            failure(json, failure, shardOf.get(failure));
        }
        json.writeEndArray();
        json.writeNumberField("failures_omitted", report.failuresOmitted());
    }

    private static void shards(JsonGenerator json, List<ShardReport> shards) throws IOException {
        json.writeArrayFieldStart("shards");
        for (ShardReport shard : shards) {
            json.writeStartObject();
            json.writeNumberField("shard", shard.shard());
            json.writeStringField("ledger_id", shard.ledgerId());
            json.writeStringField("node_id", shard.nodeId());
            counts(json, shard.report());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static void texts(JsonGenerator json, String name, List<String> texts) throws IOException {
        json.writeArrayFieldStart(name);
        for (String text : texts) {
            json.writeString(text);
        }
        json.writeEndArray();
    }

    /** Writes a place that failed verification, and its shard unless that is null. */
    static void failure(JsonGenerator json, VerifyReport.Failure failure, @Nullable Integer shard) throws IOException {
        json.writeStartObject();
        if (shard != null) {
            json.writeNumberField("shard", shard);
        }
        json.writeStringField("file", failure.file());
        json.writeNumberField("offset", failure.offset());
        json.writeNumberField("height", failure.height());
        json.writeNumberField("sequence_number", failure.sequence());
        TableName table = failure.table();
        json.writeStringField("table", table == null ? null : table.toString());
        byte[] key = failure.key();
        json.writeFieldName("key");
        if (key == null) {
            json.writeNull();
        } else {
            ByteText shown = ByteText.TEXT.able(key, null);
            shown.write(json, key);
            json.writeStringField("encoding", shown.label());
        }
        json.writeStringField("expected", failure.expected());
        json.writeStringField("found", failure.found());
        json.writeStringField("reason", failure.reason());
        json.writeEndObject();
    }

    /** The body of a request to erase a value. */
    static JsonBody erasure(Context ctx) {
        return JsonBody.of(ctx, "table", "key", "encoding", "sequence_number", "reason", "wait_ms");
    }

    static byte[] erasedKey(JsonBody erasure) {
        return Asked.checkedKey(
                ByteText.named(erasure.text("encoding")).decode("key", erasure.needed("key")), "the key");
    }

    private void erase(Context ctx) throws IOException {
        JsonBody body = erasure(ctx);
        BlockDb db = Ledgers.asked(ctx, node);
        TableName table = Asked.table(body.text("table"));
        byte[] key = erasedKey(body);
        String reason = body.needed("reason");
        long sequence = body.number("sequence_number", -1);
        if (sequence < 0) {
            sequence = newest(db, table, key);
        }
        long wait = body.number("wait_ms", ERASE_WAIT_MILLIS);
        if (wait > ERASE_WAIT_MILLIS_MAX) {
            throw Problem.invalid("wait_ms must be at most " + ERASE_WAIT_MILLIS_MAX);
        }
        long erased = sequence;
        Commit commit;
        try {
            commit = node.erase(table, key, erased, reason, Asked.caller(ctx).id());
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(String.valueOf(e.getMessage()));
        }
        List<ErasedOn> members = node.awaitErased(commit, Duration.ofMillis(wait));
        ErasureCopies copies = db.copiesOf(erased);
        ctx.contentType("application/json").result(Json.success(json -> {
            json.writeNumberField("erased_sequence", erased);
            json.writeNumberField("sequence_number", commit.sequence());
            WriteResource.place(json, commit);
            json.writeBooleanField("carried_out", true);
            texts(json, "quarantined_copies", names(copies.quarantined()));
            texts(json, "backups", names(copies.backups()));
            if (!members.isEmpty()) {
                members(json, members);
            }
        }));
    }

    private static void members(JsonGenerator json, List<ErasedOn> members) throws IOException {
        json.writeBooleanField(
                "erased_everywhere", members.stream().allMatch(each -> each.overwritten() && each.logPurged()));
        json.writeArrayFieldStart("members");
        for (ErasedOn member : members) {
            json.writeStartObject();
            json.writeStringField("id", member.id());
            json.writeBooleanField("reachable", member.reachable());
            json.writeBooleanField("overwritten", member.overwritten());
            json.writeBooleanField("log_purged", member.logPurged());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static List<String> names(List<Path> paths) {
        return paths.stream().map(Path::toString).toList();
    }

    private static long newest(BlockDb db, TableName table, byte[] key) throws IOException {
        @Nullable Revision revision = db.find(table, key);
        if (revision == null) {
            throw new Problem(Problem.Kind.NOT_FOUND, "Key '" + Shown.key(key) + "' not found");
        }
        return revision.sequence();
    }

    private void erasures(Context ctx) throws IOException {
        BlockDb db = Ledgers.asked(ctx, node);
        boolean pending = Asked.truth(ctx, "pending");
        ctx.contentType("application/json").result(Json.success(json -> {
            json.writeArrayFieldStart("erasures");
            db.erasures(pending, erasure -> {
                json.writeStartObject();
                erasure(json, erasure);
                json.writeEndObject();
            });
            json.writeEndArray();
        }));
    }

    /** Writes the fields of an erasure. */
    static void erasure(JsonGenerator json, Erasure erasure) throws IOException {
        ByteText shown = ByteText.TEXT.able(erasure.key(), null);
        json.writeNumberField("erased_sequence", erasure.erasedSequence());
        json.writeNumberField("sequence_number", erasure.sequence());
        json.writeStringField("table", erasure.table().toString());
        json.writeFieldName("key");
        shown.write(json, erasure.key());
        json.writeStringField("encoding", shown.label());
        json.writeStringField("reason", erasure.reason());
        json.writeStringField("author", erasure.author());
        json.writeNumberField("timestamp", erasure.timestamp());
        json.writeBooleanField("pending", erasure.pending());
    }
}
