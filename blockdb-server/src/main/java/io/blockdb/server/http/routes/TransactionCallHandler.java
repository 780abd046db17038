package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.locks.LockInfo;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.PaginationCursor;
import io.blockdb.server.http.json.WriteRequest;
import io.blockdb.server.http.json.WriteRequest.Defaults;
import io.blockdb.server.http.json.WriteRequest.Write;
import io.blockdb.server.http.routes.TransactionCall.Action;
import io.blockdb.server.http.routes.TransactionCall.Answer;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.transactions.OpenTransactions;
import io.blockdb.server.transactions.OpenTransactions.Work;
import io.blockdb.server.transactions.TransactionEnd;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Executes client requests on the interactive transactions that this server owns.
 *
 * <p>Threading: thread-safe.
 *
 * @param timeoutMax the longest time that a transaction may stay open
 */
record TransactionCallHandler(OpenTransactions transactions, String nodeId, ServerConfig config, Duration timeoutMax) {
    private static final int SCANNED_BY_DEFAULT = 100;

    /**
     * Executes a call. If it fails, the future completes with an exception that {@link ProblemMapper} can convert to a
     * response.
     */
    CompletableFuture<Answer> answer(AccessGuard guard, TransactionCall call) {
        String id = call.id();
        return Task.start(() -> switch (call.action()) {
            case BEGIN -> begin(guard, call.body());
            case STATE -> transactions.state(guard, id).thenApply(end -> stateResponse(id, end.orElse(null)));
            case COMMIT -> transactions.commit(guard, id).thenApply(end -> stateResponse(id, end));
            case ROLLBACK -> transactions.rollback(guard, id).thenApply(end -> stateResponse(id, end));
            case LOCKS -> Task.later(transactions.threads(), () -> locks(guard));
            case GET -> transactions.inside(guard, id, get(call.body()));
            case SCAN -> transactions.inside(guard, id, scan(guard, call.body()));
            case PUT -> transactions.inside(guard, id, put(guard, call.body()));
            case DELETE -> transactions.inside(guard, id, delete(call.body()));
        });
    }

    /**
     * Responds to a call on a transaction whose owning member is unreachable, by determining the transaction's outcome.
     * A state query succeeds, and so does a commit or rollback that matches the outcome. Any other call fails.
     */
    CompletableFuture<Answer> answerForLost(AccessGuard guard, TransactionCall call) {
        return transactions.lost(guard, call.id()).thenApply(end -> {
            Action matchingAction = end.committed() ? Action.COMMIT : Action.ROLLBACK;
            if (call.action() != Action.STATE && call.action() != matchingAction) {
                throw end.refusal();
            }
            return stateResponse(call.id(), end);
        });
    }

    private CompletableFuture<Answer> begin(AccessGuard guard, byte[] body) {
        JsonBody fields = JsonBody.of(body, "timeout_seconds", "read_only", "nonce", "on_behalf_of", "reference");
        String nonce = fields.text("nonce");
        if (nonce != null && !nonce.matches("[0-9a-f]{16}")) {
            throw HttpProblem.invalid("nonce must be 16 lower-case hexadecimal digits");
        }
        long seconds = fields.number("timeout_seconds", timeoutMax.toSeconds());
        if (seconds < 1 || seconds > timeoutMax.toSeconds()) {
            throw HttpProblem.invalid("timeout_seconds must be 1 to " + timeoutMax.toSeconds()
                    + " (cluster.transaction_timeout), is " + seconds);
        }
        return transactions
                .begin(
                        guard,
                        Duration.ofSeconds(seconds),
                        fields.flag("read_only", false),
                        nonce == null ? "" : nonce,
                        fields.onBehalfOf())
                .thenApply(id -> new Answer(201, 0, Json.success(json -> {
                    json.writeStringField("tx_id", id);
                    json.writeStringField("state", "open");
                    json.writeNumberField("timeout_seconds", seconds);
                })));
    }

    /**
     * Returns the response that describes a transaction's state.
     *
     * @param end the transaction's outcome; null while it is open
     */
    private static Answer stateResponse(String id, @Nullable TransactionEnd end) {
        return Answer.of(json -> {
            json.writeStringField("tx_id", id);
            json.writeStringField("state", end == null ? "open" : end.committed() ? "committed" : "aborted");
            if (end != null && !end.committed()) {
                json.writeStringField("reason", end.reason());
            }
            if (end != null && end.place() != null) {
                json.writeStringField("ledger_id", end.ledger());
                json.writeNumberField("sequence_number", end.sequence());
                EntryJson.place(json, end.place());
            }
        });
    }

    /**
     * Lists the locks that transactions hold or wait for. Each lock is shown with a single key, because server
     * transactions do not lock ranges.
     */
    private Answer locks(AccessGuard guard) throws IOException {
        List<LockInfo> locks = transactions.locks(guard);
        return Answer.of(json -> {
            json.writeStringField("node_id", nodeId);
            json.writeArrayFieldStart("locks");
            for (LockInfo lock : locks) {
                json.writeStartObject();
                json.writeStringField("tx_id", lock.owner());
                json.writeStringField("state", lock.waiting() ? "waiting" : "held");
                json.writeStringField("mode", lock.mode().toString().toLowerCase(Locale.ROOT));
                json.writeStringField("table", lock.target().table().toString());
                EntryJson.key(
                        json, Objects.requireNonNullElse(lock.target().from(), new byte[0]), JsonByteEncoding.TEXT);
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    private Work<Answer> get(byte[] body) {
        JsonBody fields = JsonBody.of(body, "key", "table", "encoding", "for_update", "authors");
        TableName table = table(fields);
        byte[] key = key(fields);
        JsonByteEncoding encoding = JsonByteEncoding.named(fields.text("encoding"));
        EntryDetail detail = fields.flag("authors", false) ? EntryDetail.AUTHOR : EntryDetail.PLACE;
        boolean locks = fields.flag("for_update", false);
        Executor threads = transactions.threads();
        return transaction -> Task.after(
                locks ? transaction.lock(table, key, threads) : CompletableFuture.completedFuture(null),
                threads,
                () -> {
                    Entry entry = transaction.get(table, key, detail);
                    byte[] unused = EntryJson.value(key, entry);
                    return done(json -> EntryJson.got(json, Objects.requireNonNull(entry), encoding));
                });
    }

    private static CompletableFuture<Answer> done(Json.Fields fields) {
        return CompletableFuture.completedFuture(Answer.of(fields));
    }

    private Work<Answer> scan(AccessGuard guard, byte[] body) throws IOException {
        JsonBody fields = JsonBody.of(body, "table", "encoding", "prefix", "from", "to", "limit", "cursor", "authors");
        TableName table = table(fields);
        JsonByteEncoding encoding = JsonByteEncoding.named(fields.text("encoding"));
        long limit = fields.number("limit", Math.min(SCANNED_BY_DEFAULT, config.get(LimitSettings.PAGE_ENTRIES)));
        if (limit < 1 || limit > config.get(LimitSettings.PAGE_ENTRIES)) {
            throw HttpProblem.invalid("limit must be 1 to " + config.get(LimitSettings.PAGE_ENTRIES) + ", is " + limit);
        }
        EntryDetail detail = fields.flag("authors", false) ? EntryDetail.AUTHOR : EntryDetail.VALUE;
        KeyRange range = NameValidator.range(fields::text, encoding);
        String cursor = fields.text("cursor");
        String ledger = guard.store().ledgers().get(0);
        KeyRange rest = ScanResource.remainingRange(
                range,
                cursor == null ? null : PaginationCursor.parse(cursor, ledger).key(),
                false);
        return transaction -> done(json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("ledger_id", ledger);
            json.writeArrayFieldStart("entries");
            LongSummaryStatistics page = new LongSummaryStatistics();
            byte[] next = transaction.scan(table, rest, detail, entry -> {
                boolean fits = page.getCount() < limit && page.getSum() < config.get(LimitSettings.PAGE_SIZE);
                if (fits) {
                    page.accept(EntryJson.listed(json, entry, encoding));
                }
                return fits;
            });
            json.writeEndArray();
            json.writeStringField("cursor", next == null ? null : new PaginationCursor(ledger, 0, 0, next).text());
        });
    }

    private Work<Answer> put(AccessGuard guard, byte[] body) {
        WriteRequest request = WriteRequest.put(body, new Defaults(null, null), config);
        if (request.onBehalfOf().hasEndUser()) {
            throw HttpProblem.invalid("a transaction has one author: give on_behalf_of when it begins");
        }
        Write write = request.operations().get(0);
        if (write.condition() != null) {
            throw HttpProblem.invalid(
                    "if_sequence and if_absent are not supported in a transaction: read the key instead,"
                            + " and the commit fails if it has changed");
        }
        return transaction -> {
            transaction.put(
                    write.table(),
                    write.key(),
                    Objects.requireNonNull(write.value()),
                    WriteResource.expiry(guard.store(), write));
            return written(write.table(), write.key(), write.encoding(), "Data will be stored at the commit");
        };
    }

    private Work<Answer> delete(byte[] body) {
        JsonBody fields = JsonBody.of(body, "key", "table", "encoding");
        TableName table = table(fields);
        byte[] key = key(fields);
        return transaction -> {
            transaction.delete(table, key);
            return written(
                    table, key, JsonByteEncoding.named(fields.text("encoding")), "Data will be deleted at the commit");
        };
    }

    private static CompletableFuture<Answer> written(
            TableName table, byte[] key, JsonByteEncoding encoding, String message) {
        return done(json -> {
            json.writeStringField("message", message);
            EntryJson.key(json, key, encoding);
            json.writeStringField("table", table.toString());
        });
    }

    private static TableName table(JsonBody fields) {
        TableName table = NameValidator.table(fields.text("table"));
        if (table.isSystem()) {
            throw HttpProblem.invalid("table '" + table + "' belongs to BlockDB: read it without a transaction");
        }
        return table;
    }

    private byte[] key(JsonBody fields) {
        byte[] key = JsonByteEncoding.named(fields.text("encoding")).decode("the key", fields.requiredText("key"));
        return NameValidator.checkedKey(key, "the key", config.get(LimitSettings.KEY_SIZE));
    }
}
