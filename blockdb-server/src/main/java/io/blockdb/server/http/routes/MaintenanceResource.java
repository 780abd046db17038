package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.RevisionScope;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.server.admin.MaintenanceService;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.admin.ReportService.ErasurePosition;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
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
import io.blockdb.server.http.json.PaginationCursor;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErasedRecord;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.KeyChange;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/**
 * The routes that erase values, list and resume erasures, rotate signing keys or report their compromise, and write
 * snapshot backups.
 *
 * <p>Threading: thread-safe.
 */
record MaintenanceResource(
        LedgerResolver targets, MaintenanceService maintenance, ReportService reports, ServerConfig config) {
    /** The maximum body size, which allows for a key in base64 and a reason. */
    private static final int BODY_BYTES_MAX = 256 << 10;

    private static final long ERASE_WAIT_MILLIS_MAX = 600_000;

    /**
     * The page size that a client may always request for a list of erasures without getting an error. A server
     * configured with smaller pages returns fewer erasures.
     */
    private static final int LIMIT_USUAL = 1_000;

    /** The marker in a cursor's key field that identifies it as the cursor of a list of erasures. */
    private static final byte[] ERASURE_CURSOR_MARKER = "_erasures".getBytes(StandardCharsets.US_ASCII);

    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.POST,
                        "/api/v1/erase",
                        RouteAccess.ADMIN,
                        RequestBodyReader.first(BODY_BYTES_MAX, this::erase)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/erase/revisions",
                        RouteAccess.ADMIN,
                        RequestBodyReader.first(BODY_BYTES_MAX, this::eraseRevisions)),
                new Route(HandlerType.GET, "/api/v1/erasures", RouteAccess.AUDIT, targets.all(this::erasures)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/erasures/resume",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(this::resume)),
                new Route(HandlerType.POST, "/api/v1/backup", RouteAccess.ADMIN, RequestBodyReader.small(this::backup)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/ledger/keys/rotate",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(targets.ledger(this::rotate))),
                new Route(
                        HandlerType.POST,
                        "/api/v1/ledger/keys/stolen",
                        RouteAccess.ADMIN,
                        RequestBodyReader.first(BODY_BYTES_MAX, targets.ledger(this::reportStolenKey))));
    }

    /**
     * The body fields that both erase routes share.
     *
     * @param patience how long to wait for the other members and the continuous backup to erase the value
     */
    private record Request(TableName table, byte[] key, String reason, String author, Duration patience) {
        /**
         * Parses the body of an erase request.
         *
         * @param selectorField the route's field that selects the revisions to erase
         */
        static JsonBody body(Context ctx, String selectorField) {
            return HttpArguments.body(
                    ctx, "table", "key", "encoding", selectorField, "reason", "wait_ms", "on_behalf_of", "reference");
        }

        static Request of(JsonBody body) {
            String author = body.onBehalfOf().toString();
            TableName table = NameValidator.table(body.text("table"));
            byte[] key = NameValidator.checkedKey(
                    JsonByteEncoding.named(body.text("encoding")).decode("key", body.requiredText("key")), "the key");
            String reason = body.requiredText("reason");
            long wait = body.number("wait_ms", MaintenanceService.ERASE_PATIENCE.toMillis());
            if (wait > ERASE_WAIT_MILLIS_MAX) {
                throw HttpProblem.invalid("wait_ms must be at most " + ERASE_WAIT_MILLIS_MAX);
            }
            return new Request(table, key, reason, author, Duration.ofMillis(wait));
        }

        /**
         * Opens a linearizable snapshot of the key. This brings the replica up to date, including with a transaction
         * that has just written the key.
         */
        StoreSnapshot now(LedgerTarget target) throws IOException {
            return Task.await(target.store().read(ReadPoint.NOW.only(table, key)));
        }
    }

    private void erase(Context requestContext) throws IOException {
        JsonBody body = Request.body(requestContext, "sequence_number");
        Request request = Request.of(body);
        long requestedSequence = body.number("sequence_number", -1);
        targets.key(requestContext, request.table, request.key, (ctx, target) -> {
            StoreSnapshot now = request.now(target);
            Entry newest = requestedSequence < 0 ? now.get(request.table, request.key, EntryDetail.VALUE) : null;
            if (requestedSequence < 0 && newest == null) {
                throw EntryJson.notFound(request.key);
            }
            long sequence =
                    newest == null ? requestedSequence : newest.revision().sequence();
            ErasedValue erased = maintenance
                    .of(target)
                    .erase(request.table, request.key, sequence, request.reason, request.author, request.patience);
            HttpReplies.success(ctx, json -> {
                json.writeNumberField("erased_sequence", sequence);
                write(json, erased);
                writeWarnings(json, erased.copies().warnings());
            });
        });
    }

    /**
     * Erases several revisions of a key. This is a separate route, so that an older server cannot mistake the request
     * for an erasure of only the newest value.
     */
    private void eraseRevisions(Context requestContext) throws IOException {
        JsonBody body = Request.body(requestContext, "revisions");
        Request request = Request.of(body);
        RevisionScope scope = RevisionScope.parse(InputSanitizer.text(body.requiredText("revisions")));
        targets.key(requestContext, request.table, request.key, (ctx, target) -> {
            StoreSnapshot unused = request.now(target);
            ErasedRecord done = maintenance
                    .of(target)
                    .eraseRevisions(
                            request.table, request.key, scope, request.reason, request.author, request.patience);
            HttpReplies.success(ctx, json -> {
                json.writeNumberField("erased", done.erased());
                json.writeNumberField("remaining", done.remaining());
                ErasedValue last = done.last();
                if (last != null) {
                    write(json, last);
                }
                writeWarnings(json, done.warnings());
            });
        });
    }

    static void writeWarnings(JsonGenerator json, List<String> warnings) throws IOException {
        if (!warnings.isEmpty()) {
            RecordJson.field(json, "warnings", warnings);
        }
    }

    private static void write(JsonGenerator json, ErasedValue erased) throws IOException {
        EntryJson.commit(json, erased.commit());
        json.writeBooleanField("carried_out", true);
        RecordJson.field(json, "quarantined_copies", erased.copies().quarantined());
        RecordJson.field(json, "backups", erased.copies().backups());
        if (!erased.memberBackups().isEmpty()) {
            RecordJson.field(json, "member_backups", erased.memberBackups());
        }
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
    }

    /** Lists erasures. If the request has neither a limit nor a cursor, the response contains all pages. */
    private void erasures(Context ctx, LedgerTarget target) throws IOException {
        boolean pending = HttpArguments.flag(ctx, "pending");
        String cursor = ctx.queryParam("cursor");
        boolean paged = cursor != null || ctx.queryParam("limit") != null;
        int pageMax = paged ? config.get(LimitSettings.PAGE_ENTRIES) : LIMIT_USUAL;
        int limit =
                (int) Math.min(pageMax, HttpArguments.number(ctx, "limit", 1, Math.max(pageMax, LIMIT_USUAL), pageMax));
        ErasurePosition start = cursor == null ? null : position(PaginationCursor.parse(cursor, target.ledger()));
        List<String> ledgers = target.guard().store().ledgers();
        HttpReplies.large(ctx, json -> {
            json.writeArrayFieldStart("erasures");
            ErasurePosition next = start;
            do {
                next = reports.erasures(target, pending, next, limit, (shard, erasure) -> {
                    json.writeStartObject();
                    if (shard != null) {
                        json.writeNumberField("shard", shard);
                        json.writeStringField("ledger_id", ledgers.get(shard));
                    }
                    EntryJson.key(json, erasure.key(), JsonByteEncoding.TEXT);
                    RecordJson.fields(json, erasure);
                    json.writeEndObject();
                });
            } while (next != null && !paged);
            json.writeEndArray();
            if (paged) {
                json.writeStringField("cursor", next == null ? null : cursor(target.ledger(), next));
            }
        });
    }

    /** Encodes the position in a list of erasures as a cursor, whose height field stores the shard number. */
    private static String cursor(String ledger, ErasurePosition next) {
        return new PaginationCursor(ledger, next.shard(), next.from(), ERASURE_CURSOR_MARKER).text();
    }

    private static ErasurePosition position(PaginationCursor cursor) {
        if (!Arrays.equals(cursor.key(), ERASURE_CURSOR_MARKER) || cursor.height() > Integer.MAX_VALUE) {
            throw PaginationCursor.bad();
        }
        return new ErasurePosition((int) cursor.height(), cursor.sequence());
    }

    private void resume(Context ctx) throws IOException {
        boolean dryRun = HttpArguments.body(ctx, "dry_run").flag("dry_run", false);
        List<String> breaks = maintenance
                .of(new LedgerTarget(HttpArguments.guard(ctx), 0, true))
                .resumeErasure(dryRun, "");
        HttpReplies.success(ctx, json -> RecordJson.field(json, "breaks", breaks));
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

    private void reportStolenKey(Context ctx, LedgerTarget target) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "key_id", "checkpoint");
        String note = body.text("checkpoint");
        Checkpoint kept;
        try {
            kept = note == null ? null : Checkpoint.parse(note);
        } catch (MalformedException e) {
            throw HttpProblem.invalid("checkpoint: " + e.getMessage());
        }
        boolean written = maintenance.of(target).reportStolenKey(body.requiredText("key_id"), kept);
        HttpReplies.success(ctx, json -> json.writeBooleanField("written", written));
    }

    private void rotate(Context ctx, LedgerTarget target) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "lost", "prepare");
        boolean lost = body.flag("lost", false);
        boolean prepare = body.flag("prepare", false);
        if (lost && prepare) {
            throw HttpProblem.invalid("lost cannot be combined with prepare: a lost key cannot sign in the meantime");
        }
        KeyChange change = lost ? KeyChange.REPLACE_LOST : prepare ? KeyChange.PREPARE : KeyChange.ROTATE;
        KeyRotation rotation = maintenance.of(target).changeKey(change, "");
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
