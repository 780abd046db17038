package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.BackupReport;
import io.blockdb.db.Commit;
import io.blockdb.db.DueCount;
import io.blockdb.db.Hold;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.RootClaim;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API calls that manage tables, indexes, erasures, backups and the cluster, and those that fetch reports.
 */
public final class AdminCalls {
    private AdminCalls() {}

    /**
     * Creates or alters a table. Creating is idempotent. Altering is not, because a delayed retry could undo another
     * caller's change.
     *
     * @param definitions the operations on one table, as built by {@link io.blockdb.service.TableDefinitions}
     */
    public static ApiCall<ResponseFields> defineTable(List<Operation> definitions) {
        byte[] body = JsonTree.write(json -> {
            for (Operation definition : definitions) {
                fields(json, definition);
            }
        });
        Operation first = definitions.get(0);
        if (first instanceof Operation.CreateTable) {
            return done(new ApiRequest("POST", "/api/v1/tables", body, ApiRequest.Idempotency.SAFE_WRITE));
        }
        TableName table = first instanceof Operation.AlterTable alter
                ? alter.table()
                : first instanceof Operation.SetRule rule
                        ? rule.table()
                        : first instanceof Operation.SetProved set
                                ? set.table()
                                : ((Operation.SetRetention) first).table();
        return done(new ApiRequest("PATCH", "/api/v1/tables", body, ApiRequest.Idempotency.UNSAFE_WRITE)
                .segment(table.toString()));
    }

    private static void fields(JsonGenerator json, Operation definition) throws IOException {
        if (definition instanceof Operation.CreateTable create) {
            json.writeStringField("name", create.table().toString());
            json.writeStringField("policy", create.policy().toString());
            json.writeBooleanField("erasable", create.erasable());
        } else if (definition instanceof Operation.AlterTable alter) {
            json.writeBooleanField("erasable", alter.erasable());
        } else if (definition instanceof Operation.SetProved set) {
            json.writeBooleanField("proved", set.proved());
        } else if (definition instanceof Operation.SetRule set) {
            json.writeStringField("require", set.condition());
        } else {
            Operation.SetRetention set = (Operation.SetRetention) definition;
            period(json, "keep", set.keep());
            period(json, "erase_after", set.eraseAfter());
        }
    }

    private static void period(JsonGenerator json, String field, long seconds) throws IOException {
        if (seconds != Operation.SetRetention.UNCHANGED) {
            json.writeStringField(field, RetentionRule.text(Duration.ofSeconds(seconds)));
        }
    }

    /**
     * Sets whether tables that were not created accept writes. Not idempotent, because a delayed retry could undo
     * another caller's change.
     */
    public static ApiCall<ResponseFields> setImplicitTables(boolean allowed) {
        return done(ApiRequest.post(
                "/api/v1/implicit-tables",
                ApiRequest.Idempotency.UNSAFE_WRITE,
                json -> json.writeBooleanField("allowed", allowed)));
    }

    /** Places a legal hold. Idempotent. */
    public static ApiCall<ResponseFields> placeHold(Operation.PlaceHold hold) {
        return done(ApiRequest.post("/api/v1/holds", ApiRequest.Idempotency.SAFE_WRITE, json -> {
            json.writeStringField("name", hold.name());
            json.writeStringField("table", hold.table().toString());
            json.writeStringField("prefix", ApiRequest.base64(hold.prefix()));
            json.writeStringField("encoding", "base64");
            json.writeStringField("reason", hold.reason());
        }));
    }

    /** Releases a legal hold. Not idempotent, because a delayed retry could release a newer hold with the same name. */
    public static ApiCall<ResponseFields> releaseHold(Operation.ReleaseHold hold) {
        return done(ApiRequest.post(
                "/api/v1/holds/" + hold.name() + "/release",
                ApiRequest.Idempotency.UNSAFE_WRITE,
                json -> json.writeStringField("reason", hold.reason())));
    }

    /**
     * Lists the active legal holds.
     *
     * @param at the point in time, or null for the present
     */
    public static ApiCall<List<Hold>> holds(@Nullable Object at) {
        return ApiRequest.get("/api/v1/holds")
                .with("at", at)
                .reading(all -> all.objects(
                        "holds",
                        each -> new Hold(
                                each.text("name"),
                                TableName.of(each.text("table")),
                                each.bytes("prefix"),
                                each.text("reason"),
                                each.text("author"),
                                each.count("timestamp"),
                                each.count("sequence_number"))));
    }

    /** Creates a secondary index, which the server builds in the background. Idempotent. */
    public static ApiCall<ResponseFields> createIndex(String table, String name, String fields, boolean unique) {
        return done(ApiRequest.post("/api/v1/indexes", ApiRequest.Idempotency.SAFE_WRITE, json -> {
            json.writeStringField("table", table);
            json.writeStringField("name", name);
            json.writeStringField("fields", fields);
            json.writeBooleanField("unique", unique);
        }));
    }

    /**
     * Deletes a secondary index. Not idempotent, because a delayed retry could delete a newer index with the same name.
     */
    public static ApiCall<ResponseFields> deleteIndex(String table, String name) {
        return done(ApiRequest.delete("/api/v1/indexes", ApiRequest.Idempotency.UNSAFE_WRITE)
                .segment(name)
                .with("table", table));
    }

    /** Parses the commit from the response to a call that wrote one entry. */
    public static Commit commit(ResponseFields done) throws IOException, MalformedException {
        return IdempotentWriter.written(done, 1).commit();
    }

    /** Lists the secondary indexes and their build progress. */
    public static ApiCall<List<IndexInfo>> indexes() {
        return ApiRequest.get("/api/v1/indexes")
                .reading(all -> all.objects(
                        "indexes",
                        each -> new IndexInfo(
                                TableName.of(each.text("table")),
                                each.text("name"),
                                each.text("fields"),
                                each.isTrue("unique"),
                                each.count("sequence_number"),
                                each.count("indexed"),
                                each.count("entries"),
                                each.count("bytes"))));
    }

    /**
     * Erases the value of one entry. Idempotent.
     *
     * @param wait how long the server waits for the members of its cluster to complete the erasure; null for the
     *     server's default
     */
    public static ApiCall<ResponseFields> erase(
            TableName table, byte[] key, long sequence, String reason, Author onBehalfOf, @Nullable Duration wait) {
        return done(ApiRequest.post("/api/v1/erase", ApiRequest.Idempotency.SAFE_WRITE, json -> {
                    json.writeNumberField("sequence_number", sequence);
                    writeErasure(json, table, key, reason, onBehalfOf, wait);
                })
                .slow());
    }

    /**
     * Erases the values of several revisions of a key; {@code wait} is as in {@link #erase}. An older server lacks this
     * route, and erases nothing.
     */
    public static ApiCall<ResponseFields> eraseRevisions(
            TableName table,
            byte[] key,
            RevisionScope scope,
            String reason,
            Author onBehalfOf,
            @Nullable Duration wait) {
        return done(ApiRequest.post("/api/v1/erase/revisions", ApiRequest.Idempotency.SAFE_WRITE, json -> {
                    json.writeStringField("revisions", scope.toString());
                    writeErasure(json, table, key, reason, onBehalfOf, wait);
                })
                .slow());
    }

    private static void writeErasure(
            JsonGenerator json, TableName table, byte[] key, String reason, Author onBehalfOf, @Nullable Duration wait)
            throws IOException {
        json.writeStringField("table", table.toString());
        json.writeStringField("key", ApiRequest.base64(key));
        json.writeStringField("encoding", "base64");
        json.writeStringField("reason", reason);
        ApiRequest.write(json, onBehalfOf);
        if (wait != null) {
            json.writeNumberField("wait_ms", wait.toMillis());
        }
    }

    /** Makes the server write a snapshot backup with the given name into its backup directory. */
    public static ApiCall<BackupReport> backup(String name) {
        return ApiRequest.post(
                        "/api/v1/backup",
                        ApiRequest.Idempotency.UNSAFE_WRITE,
                        json -> json.writeStringField("name", name))
                .slow()
                .reading(done -> done.has("shards")
                        ? BackupReport.ofShards(done.objects("shards", AdminCalls::backup))
                        : backup(done));
    }

    private static BackupReport backup(ResponseFields done) throws IOException {
        return new BackupReport(
                LedgerId.parse(done.text("ledger_id")),
                done.number("blocks"),
                done.number("entries"),
                done.number("checkpoint_size"),
                done.text("not_signed", ""),
                (int) done.number("files_kept"),
                (int) done.number("files_linked"),
                (int) done.number("files_copied"),
                done.number("bytes_copied"),
                done.number("erased_kept"),
                done.isTrue("with_keys"),
                done.isTrue("recorded"),
                List.of(),
                (int) done.number("segments_shared", 0));
    }

    /**
     * Makes the server verify its ledger, or all shards of its cluster.
     *
     * @param remembered an additional checkpoint that the ledger must extend, or null for none
     */
    public static ApiCall<ResponseFields> verify(VerifyScope scope, @Nullable Checkpoint remembered) {
        TableName table = scope.table();
        byte[] key = scope.key();
        ApiRequest request = ApiRequest.post("/verify", ApiRequest.Idempotency.READ, json -> {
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
                json.writeStringField("key", ApiRequest.base64(key));
                json.writeStringField("encoding", "base64");
            }
            if (remembered != null) {
                json.writeStringField("checkpoint", remembered.note());
            }
            if (!scope.claims().isEmpty()) {
                claims(json, scope.claims());
            }
        });
        return ApiCall.of(request.slow(), ApiResponse::fields);
    }

    /**
     * Writes the checkpoints to verify against into a request body. A request has one set of keys for all checkpoints,
     * so those of the first claim are sent.
     */
    private static void claims(JsonGenerator json, List<RootClaim> claims) throws IOException {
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

    /** Requests the server's {@code /stats} report. */
    public static ApiCall<ResponseFields> stats() {
        return done(ApiRequest.get("/stats"));
    }

    /**
     * Requests a report such as {@code /health} or {@code /cluster/status}. An unhealthy server sends the same fields
     * with status 503, which counts as a result.
     */
    public static ApiCall<ResponseFields> report(String path) {
        return new ApiCall<>(
                ApiRequest.get(path), ApiResponse::fields, problem -> !problem.ours() && problem.status() == 503);
    }

    /**
     * Adds a running server to the cluster. The call completes when that server is a member.
     *
     * @param raftAddress the new member's address for Raft traffic, or null for the default port
     */
    public static ApiCall<ResponseFields> addMember(String node, String address, @Nullable String raftAddress) {
        return done(ApiRequest.post("/cluster/add", ApiRequest.Idempotency.SAFE_WRITE, json -> {
                    json.writeStringField("node_id", node);
                    json.writeStringField("address", address);
                    if (raftAddress != null) {
                        json.writeStringField("raft_address", raftAddress);
                    }
                })
                .slow());
    }

    /** Removes a member from the cluster. The call completes when the change is committed. */
    public static ApiCall<ResponseFields> removeMember(String node) {
        return done(ApiRequest.delete("/cluster/remove", ApiRequest.Idempotency.UNSAFE_WRITE)
                .segment(node)
                .slow());
    }

    /** The node IDs of a shard's leader before and after {@link #transferLeadership}. */
    public record ShardLeader(int shard, String formerLeader, String leader) {
        public boolean isTransferred() {
            return !leader.equals(formerLeader);
        }
    }

    /**
     * Transfers leadership. Without {@code from} and {@code to}, a repeated request would transfer it again, so it is
     * then never retried after an unknown outcome.
     */
    public static ApiCall<List<ShardLeader>> transferLeadership(
            @Nullable String from, @Nullable String to, @Nullable Integer shard) {
        ApiRequest.Idempotency idempotency =
                from == null && to == null ? ApiRequest.Idempotency.UNSAFE_WRITE : ApiRequest.Idempotency.SAFE_WRITE;
        return ApiRequest.post("/cluster/transfer-leadership", idempotency, json -> {
                    if (from != null) {
                        json.writeStringField("from", from);
                    }
                    if (to != null) {
                        json.writeStringField("to", to);
                    }
                    if (shard != null) {
                        json.writeNumberField("shard", shard);
                    }
                })
                .slow()
                .reading(answer -> answer.objects(
                        "leaders",
                        each -> new ShardLeader(
                                (int) each.number("shard"), each.text("former_leader"), each.text("leader"))));
    }

    static ApiCall<ResponseFields> done(ApiRequest request) {
        return request.reading(fields -> fields);
    }

    /**
     * Resumes automatic erasure, which is suspended after blocks may have been lost, as in a restore. The result
     * describes the recording gaps that had suspended it.
     */
    public static ApiCall<List<String>> resumeErasure(boolean dryRun) {
        return ApiRequest.post(
                        "/api/v1/erasures/resume",
                        ApiRequest.Idempotency.SAFE_WRITE,
                        json -> json.writeBooleanField("dry_run", dryRun))
                .slow()
                .reading(answer -> answer.items("breaks", String.class));
    }

    /** Counts the values of a table that the given erase-after period would erase immediately. */
    public static ApiCall<DueCount> countDue(TableName table, Duration period) {
        return ApiRequest.get("/api/v1/tables")
                .segment(table.toString())
                .segment("due")
                .with("erase_after", RetentionRule.text(period))
                .slow()
                .reading(count -> new DueCount(count.count("due"), count.isTrue("complete")));
    }
}
