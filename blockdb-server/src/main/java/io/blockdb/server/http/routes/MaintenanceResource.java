package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.KeyRotation;
import io.blockdb.proof.Receipt;
import io.blockdb.server.admin.MaintenanceService;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.Moment;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Erases values, lists the erasures, changes keys, and writes backups.
 *
 * <p>Threading: any thread.
 */
record MaintenanceResource(LedgerResolver targets, MaintenanceService maintenance, ReportService reports) {
    /** Has room for a key in base64, and for a reason. */
    private static final int BODY_BYTES_MAX = 256 << 10;

    private static final long ERASE_WAIT_MILLIS_MAX = 600_000;

    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.POST,
                        "/api/v1/erase",
                        RouteAccess.ADMIN,
                        RequestBodyReader.first(BODY_BYTES_MAX, this::erase)),
                new Route(HandlerType.GET, "/api/v1/erasures", RouteAccess.AUDIT, targets.all(this::erasures)),
                new Route(HandlerType.POST, "/api/v1/backup", RouteAccess.ADMIN, RequestBodyReader.small(this::backup)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/ledger/keys/rotate",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(targets.ledger(this::rotate))));
    }

    private void erase(Context asked) throws IOException {
        JsonBody body = HttpArguments.body(
                asked, "table", "key", "encoding", "sequence_number", "reason", "wait_ms", "on_behalf_of", "reference");
        String author = body.onBehalfOf().toString();
        TableName table = NameValidator.table(body.text("table"));
        byte[] key = NameValidator.checkedKey(
                JsonByteEncoding.named(body.text("encoding")).decode("key", body.requiredText("key")), "the key");
        String reason = body.requiredText("reason");
        long named = body.number("sequence_number", -1);
        long wait = body.number("wait_ms", MaintenanceService.ERASE_PATIENCE.toMillis());
        if (wait > ERASE_WAIT_MILLIS_MAX) {
            throw HttpProblem.invalid("wait_ms must be at most " + ERASE_WAIT_MILLIS_MAX);
        }
        targets.key(asked, table, key, (ctx, target) -> {
            // This brings the replica up to date, also with a transaction that has just written the key.
            Moment now = Task.await(target.store().read(ReadPoint.NOW.only(table, key)));
            Entry newest = named < 0 ? now.get(table, key, EntryDetail.VALUE) : null;
            if (named < 0 && newest == null) {
                throw EntryJson.notFound(key);
            }
            long sequence = newest == null ? named : newest.revision().sequence();
            answer(
                    ctx,
                    sequence,
                    maintenance.of(target).erase(table, key, sequence, reason, author, Duration.ofMillis(wait)));
        });
    }

    private static void answer(Context ctx, long sequence, ErasedValue erased) {
        HttpReplies.success(ctx, json -> {
            json.writeNumberField("erased_sequence", sequence);
            EntryJson.commit(json, erased.commit());
            json.writeBooleanField("carried_out", true);
            RecordJson.field(json, "quarantined_copies", erased.copies().quarantined());
            RecordJson.field(json, "backups", erased.copies().backups());
            Boolean backupPending = erased.backupPending();
            if (backupPending != null) {
                json.writeBooleanField("backup_pending", backupPending);
            }
            if (!erased.members().isEmpty()) {
                json.writeBooleanField(
                        "erased_everywhere",
                        !Boolean.TRUE.equals(backupPending)
                                && erased.members().stream().allMatch(ErasedValue.Member::done));
                RecordJson.field(json, "members", erased.members());
            }
        });
    }

    private void erasures(Context ctx, LedgerTarget target) throws IOException {
        boolean pending = HttpArguments.flag(ctx, "pending");
        List<String> ledgers = target.guard().store().ledgers();
        HttpReplies.large(ctx, json -> {
            json.writeArrayFieldStart("erasures");
            reports.erasures(target, pending, (shard, erasure) -> {
                json.writeStartObject();
                if (shard != null) {
                    json.writeNumberField("shard", shard);
                    json.writeStringField("ledger_id", ledgers.get(shard));
                }
                EntryJson.key(json, erasure.key(), JsonByteEncoding.TEXT);
                RecordJson.fields(json, erasure);
                json.writeEndObject();
            });
            json.writeEndArray();
        });
    }

    private void backup(Context ctx) throws IOException {
        String name = HttpArguments.body(ctx, "name").requiredText("name");
        Path directory = maintenance.directory(name);
        BackupReport report = maintenance
                .of(new LedgerTarget(HttpArguments.guard(ctx), 0, true))
                .backup(Path.of(name), BackupOptions.DEFAULT, (done, total) -> {});
        HttpReplies.success(ctx, json -> {
            json.writeStringField("directory", directory.toString());
            RecordJson.fields(json, report);
            if (!report.shards().isEmpty()) {
                json.writeStringField("cut", report.cut());
                RecordJson.byShard(json, "shards", report.shards());
            }
        });
    }

    private void rotate(Context ctx, LedgerTarget target) throws IOException {
        KeyRotation rotation =
                maintenance.of(target).rotateKey(HttpArguments.body(ctx, "lost").flag("lost", false));
        HttpReplies.success(ctx, json -> {
            json.writeStringField("vkey", rotation.key().toString());
            RecordJson.field(json, "retired", rotation.retired());
            Receipt handover = rotation.handover();
            if (handover != null) {
                json.writeFieldName("handover");
                json.writeRawValue(handover.toJson());
            }
        });
    }
}
