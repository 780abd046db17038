package io.blockdb.cli.remote;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.cli.database.Verification;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.db.RootClaim;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The request to verify a database, and its answer. */
public final class VerifyCall {
    private VerifyCall() {}

    /** Makes a server verify its ledger, or all shards of its cluster. */
    public static Verification ask(RemoteDatabase server, VerifyScope scope) throws IOException {
        Fields found = server.fields(of(scope));
        VerifyReport total = report(found);
        List<ShardReport> shards = new ArrayList<>();
        for (Fields each : objects(found, "shards")) {
            int shard = (int) each.number("shard");
            List<Fields> places = objects(found, "failures");
            List<Failure> failures = IntStream.range(0, places.size())
                    .filter(i -> places.get(i).number("shard", -1) == shard)
                    .mapToObj(total.failures()::get)
                    .toList();
            shards.add(new ShardReport(shard, each.text("ledger_id"), each.text("node_id"), report(each, failures)));
        }
        return new Verification(total, shards);
    }

    private static List<Fields> objects(Fields found, String name) throws IOException {
        return found.has(name) ? found.objects(name) : List.of();
    }

    /** The request. */
    static Call of(VerifyScope scope) throws IOException {
        TableName table = scope.table();
        byte[] key = scope.key();
        byte[] body = JsonTree.write(json -> {
            if (scope.fromHeight() > 0) {
                json.writeNumberField("from", scope.fromHeight());
            }
            if (scope.quick()) {
                json.writeBooleanField("quick", true);
            }
            if (table != null) {
                json.writeStringField("table", table.toString());
            }
            if (key != null) {
                json.writeStringField("key", Base64.getEncoder().encodeToString(key));
                json.writeStringField("encoding", "base64");
            }
            claims(json, scope.claims());
        });
        return Call.post("/verify", body).patient();
    }

    /** All checkpoints must be signed by the same keys, because a command has one set of keys. */
    private static void claims(JsonGenerator json, List<RootClaim> claims) throws IOException {
        if (claims.isEmpty()) {
            return;
        }
        json.writeArrayFieldStart("checkpoints");
        for (RootClaim claim : claims) {
            json.writeString(claim.checkpoint().note());
        }
        json.writeEndArray();
        json.writeArrayFieldStart("checkpoint_names");
        for (RootClaim claim : claims) {
            json.writeString(claim.source());
        }
        json.writeEndArray();
        List<VerifierKey> keys = claims.get(0).keys();
        if (!keys.isEmpty()) {
            json.writeStringField(
                    "verifier_keys", keys.stream().map(Object::toString).collect(Collectors.joining(",")));
        }
    }

    /** Reads the report. */
    static VerifyReport report(Fields found) throws IOException {
        return report(found, failures(found, "failures"));
    }

    private static VerifyReport report(Fields found, List<Failure> failures) throws IOException {
        return new VerifyReport(
                found.number("blocks_verified"),
                found.number("entries_verified"),
                found.number("bytes_verified", 0),
                found.number("verification_time_ms") * 1000,
                found.truth("direct_reads"),
                failures,
                found.number("failures_omitted", 0),
                found.texts("notes"));
    }

    /** The failures in an array; empty if there is no array. */
    static List<Failure> failures(Fields found, String name) throws IOException {
        List<Failure> failures = new ArrayList<>();
        for (Fields each : objects(found, name)) {
            String table = each.textOrNull("table");
            failures.add(new Failure(
                    each.text("file"),
                    each.number("offset"),
                    each.number("height", -1),
                    each.number("sequence_number", -1),
                    table == null ? null : TableName.of(table),
                    each.bytesOrNull("key"),
                    each.textOrNull("expected"),
                    each.textOrNull("found"),
                    each.text("reason")));
        }
        return failures;
    }
}
