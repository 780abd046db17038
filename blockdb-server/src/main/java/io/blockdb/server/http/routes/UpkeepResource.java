package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupReport;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.http.json.Records;
import io.blockdb.server.ledgers.Reports;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.ledgers.Upkeep;
import io.blockdb.service.At;
import io.blockdb.service.Detail;
import io.blockdb.service.Entry;
import io.blockdb.service.Moment;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Erases values, lists the erasures, and writes backups.
 *
 * <p>Threading: any thread.
 */
record UpkeepResource(Targets targets, Upkeep upkeep, Reports reports) {
    /** Has room for a key in base64, and for a reason. */
    private static final int BODY_BYTES_MAX = 256 << 10;

    /** How long an erasure waits for the members of the cluster. Clients give up later. */
    private static final long ERASE_WAIT_MILLIS = 10_000;

    private static final long ERASE_WAIT_MILLIS_MAX = 600_000;

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.POST, "/api/v1/erase", Access.ADMIN, Body.first(BODY_BYTES_MAX, this::erase)),
                new Route(HandlerType.GET, "/api/v1/erasures", Access.AUDIT, targets.all(this::erasures)),
                new Route(HandlerType.POST, "/api/v1/backup", Access.ADMIN, Body.small(this::backup)));
    }

    private void erase(Context asked) throws IOException {
        JsonBody body = Asked.body(asked, "table", "key", "encoding", "sequence_number", "reason", "wait_ms");
        TableName table = Names.table(body.text("table"));
        byte[] key =
                Names.checkedKey(ByteText.named(body.text("encoding")).decode("key", body.needed("key")), "the key");
        String reason = body.needed("reason");
        long named = body.number("sequence_number", -1);
        long wait = body.number("wait_ms", ERASE_WAIT_MILLIS);
        if (wait > ERASE_WAIT_MILLIS_MAX) {
            throw Problem.invalid("wait_ms must be at most " + ERASE_WAIT_MILLIS_MAX);
        }
        targets.key(asked, table, key, (ctx, target) -> {
            // This brings the replica up to date, also with a transaction that has just written the key.
            Moment now = Task.await(target.store().read(At.NOW.only(table, key)));
            Entry newest = named < 0 ? now.get(table, key, Detail.VALUE) : null;
            if (named < 0 && newest == null) {
                throw EntryJson.notFound(key);
            }
            long sequence = newest == null ? named : newest.revision().sequence();
            answer(ctx, sequence, upkeep.erase(target, table, key, sequence, reason, Duration.ofMillis(wait)));
        });
    }

    private static void answer(Context ctx, long sequence, Upkeep.Erased erased) {
        Replies.success(ctx, json -> {
            json.writeNumberField("erased_sequence", sequence);
            EntryJson.commit(json, erased.commit());
            json.writeBooleanField("carried_out", true);
            Records.field(json, "quarantined_copies", erased.copies().quarantined());
            Records.field(json, "backups", erased.copies().backups());
            Boolean backupPending = erased.backupPending();
            if (backupPending != null) {
                json.writeBooleanField("backup_pending", backupPending);
            }
            if (!erased.members().isEmpty()) {
                json.writeBooleanField(
                        "erased_everywhere",
                        !Boolean.TRUE.equals(backupPending)
                                && erased.members().stream().allMatch(each -> each.overwritten() && each.logPurged()));
                Records.field(json, "members", erased.members());
            }
        });
    }

    private void erasures(Context ctx, Target target) throws IOException {
        boolean pending = Asked.truth(ctx, "pending");
        List<String> ledgers = target.guard().store().ledgers();
        Replies.large(ctx, json -> {
            json.writeArrayFieldStart("erasures");
            reports.erasures(target, pending, (shard, erasure) -> {
                json.writeStartObject();
                if (shard != null) {
                    json.writeNumberField("shard", shard);
                    json.writeStringField("ledger_id", ledgers.get(shard));
                }
                EntryJson.key(json, erasure.key(), ByteText.TEXT);
                Records.fields(json, erasure);
                json.writeEndObject();
            });
            json.writeEndArray();
        });
    }

    private void backup(Context ctx) throws IOException {
        Upkeep.Backup backup =
                upkeep.backup(Asked.guard(ctx), Asked.body(ctx, "name").needed("name"));
        BackupReport report = backup.report();
        Replies.success(ctx, json -> {
            json.writeStringField("directory", backup.directory().toString());
            Records.fields(json, report);
            if (!report.shards().isEmpty()) {
                json.writeStringField("cut", report.cut());
                Records.byShard(json, "shards", report.shards());
            }
        });
    }
}
