package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.RootClaim;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Task;
import io.blockdb.text.VerifySelection;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The route that verifies the integrity of the database, or of a part of it.
 *
 * <p>Threading: thread-safe.
 */
public record VerifyResource(LedgerResolver targets, ReportService reports) {
    /** The maximum body size, which allows for checkpoints and their public keys. */
    private static final int BODY_BYTES_MAX = 256 << 10;

    List<Route> routes() {
        return List.of(new Route(
                HandlerType.POST,
                "/verify",
                RouteAccess.AUDIT,
                RequestBodyReader.first(BODY_BYTES_MAX, targets.all(this::verify))));
    }

    private void verify(Context ctx, LedgerTarget target) throws IOException {
        VerifyScope scope = scope(ctx);
        ReportService.VerificationResult verified = reports.verify(target, scope);
        String missing = VerifySelection.missing(
                scope, verified.total(), () -> Task.await(target.store().read(ReadPoint.NOW)));
        if (missing != null) {
            throw new IllegalArgumentException(missing);
        }
        answer(ctx, verified.total(), scope, verified.shards());
    }

    /** Parses the request body into the scope of the verification. */
    private static VerifyScope scope(Context ctx) {
        JsonBody body = HttpArguments.body(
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
        VerifyScope scope = new VerifyScope(body.number("from", 0), body.flag("quick", false));
        String table = body.text("table");
        String key = body.text("key");
        if (key != null) {
            byte[] only = JsonByteEncoding.named(body.text("encoding")).decode("key", key);
            scope = scope.withKey(NameValidator.table(table), NameValidator.checkedKey(only, "the key"));
        } else if (table != null) {
            scope = scope.withTable(NameValidator.table(table));
        }
        return scope.withClaims(claims(body));
    }

    /**
     * Returns the checkpoints in the request that the ledger must match, each with its name for reports and the keys
     * that must have signed it.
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
        String keys = body.text("verifier_keys");
        if (claims.isEmpty() && keys != null && !keys.isEmpty()) {
            throw new IllegalArgumentException(VerifySelection.NOTHING_VERIFIED
                    + "verifier_keys needs checkpoint or checkpoints, whose signatures these keys check");
        }
        return claims;
    }

    private static RootClaim claim(String note, @Nullable String name, JsonBody body) {
        String signers = body.text("verifier_keys");
        List<String> keys = signers == null ? List.of() : List.of(signers.split(",", -1));
        return ReportService.claim(name == null ? "the request's checkpoint" : name, note, keys);
    }

    /**
     * Responds with a verification report.
     *
     * @param shards the report of each shard; empty if only one ledger was verified
     */
    private static void answer(Context ctx, VerifyReport report, VerifyScope scope, List<ShardReport> shards) {
        HttpReplies.success(ctx, json -> {
            counts(json, report);
            if (!report.valid()) {
                failures(json, report, shards);
            }
            RecordJson.field(json, "not_checked", scope.notChecked());
            RecordJson.field(json, "notes", report.notes());
            if (!shards.isEmpty()) {
                shards(json, shards);
            }
        });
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

    /**
     * Writes one verification failure as a JSON object. The field {@code shard} is omitted if {@code shard} is null.
     */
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
        if (key == null) {
            json.writeNullField("key");
        } else {
            EntryJson.key(json, key, JsonByteEncoding.TEXT);
        }
        json.writeStringField("expected", failure.expected());
        json.writeStringField("found", failure.found());
        json.writeStringField("reason", failure.reason());
        json.writeEndObject();
    }
}
