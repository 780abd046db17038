package io.blockdb.server.http.routes;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.Preconditions;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.WriteRequest;
import io.blockdb.server.http.json.WriteRequest.Defaults;
import io.blockdb.server.http.json.WriteRequest.Write;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Store;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The routes for put, delete and batch. No thread waits for the fsync: the response is sent asynchronously when the
 * commit completes.
 *
 * <p>Threading: thread-safe.
 *
 * @param node provides the leader of each ledger
 * @param answers runs the tasks that send the responses
 * @param evidence builds the proofs for writes that request one
 * @param keys rejects writes that their clients could not verify
 * @param timeout how long a request may take
 */
record WriteResource(
        Node node,
        Executor answers,
        EvidenceQueue evidence,
        TrustedKeyCheck keys,
        ServerConfig config,
        Duration timeout) {
    private static final int REQUEST_ID_LENGTH_MAX = 128;

    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.POST,
                        Preconditions.PUT,
                        RouteAccess.WRITE,
                        RequestBodyReader.first(config, this::put)),
                new Route(HandlerType.DELETE, Preconditions.KEYS, RouteAccess.WRITE, this::delete),
                new Route(
                        HandlerType.POST,
                        "/api/v1/batch",
                        RouteAccess.WRITE,
                        RequestBodyReader.first(config, this::batch)));
    }

    /** Builds the JSON fields of the response to a successful write. */
    interface Answer {
        Json.Fields of(WriteResult written);
    }

    private void put(Context ctx) throws IOException {
        WriteRequest request = WriteRequest.put(RequestBodyReader.of(ctx), defaults(ctx), config);
        Write body = request.operations().get(0);
        Write write = body.with(Preconditions.of(ctx, body.table(), body.key()));
        commit(
                ctx,
                List.of(write),
                request.onBehalfOf(),
                EvidenceQueue.Request.of(ctx),
                201,
                written -> single(write, written, "Data stored successfully"));
    }

    private void delete(Context ctx) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        TableName table = NameValidator.clientTable(ctx.queryParam("table"));
        byte[] key = HttpArguments.key(ctx, encoding);
        Write write = new Write(table, key, null, encoding, 0, 0, Preconditions.of(ctx, table, key));
        commit(
                ctx,
                List.of(write),
                HttpArguments.onBehalfOf(ctx),
                EvidenceQueue.Request.of(ctx),
                200,
                written -> single(write, written, "Data deleted successfully"));
    }

    private void batch(Context ctx) throws IOException {
        WriteRequest request = WriteRequest.batch(RequestBodyReader.of(ctx), defaults(ctx), config);
        List<Write> writes = request.operations();
        GuardedStore store = LedgerResolver.store(ctx);
        List<String> ids = store.ledgers();
        List<String> ledgers = new ArrayList<>(writes.size());
        for (Write write : writes) {
            ledgers.add(ids.get(store.shardOf(write.table(), write.key())));
        }
        commit(
                ctx,
                writes,
                request.onBehalfOf(),
                EvidenceQueue.Request.of(ctx),
                201,
                written -> many(written, ledgers));
    }

    private static Defaults defaults(Context ctx) {
        return new Defaults(ctx.queryParam("table"), ctx.queryParam("encoding"));
    }

    /**
     * Commits writes as one batch, and responds asynchronously.
     *
     * @param proofRequest the proof to include in the response; null for none
     * @param createdStatus the HTTP status if the batch is new. A batch that had already been written gets 200
     */
    void commit(
            Context ctx,
            List<Write> writes,
            Author onBehalfOf,
            EvidenceQueue.@Nullable Request proofRequest,
            int createdStatus,
            Answer answer)
            throws IOException {
        GuardedStore store = LedgerResolver.store(ctx);
        WriteBatch batch = new WriteBatch().onBehalfOf(onBehalfOf);
        for (Write write : writes) {
            add(store, batch, write);
        }
        keys.require(ctx, writes);
        byte[] requestId = requestId(ctx);
        if (requestId != null) {
            batch.requestId(requestId);
        }
        // Whether a retry is safe depends on the tables' policies. Look them up before the write as a fallback, because
        // a member that is removed from its cluster during the write can no longer do so.
        boolean retrySafeBeforeWrite = requestId != null || isWriteOnce(store, writes, false);
        BooleanSupplier retrySafe = () -> requestId != null || isWriteOnce(store, writes, retrySafeBeforeWrite);
        ctx.attribute(ProblemMapper.RETRY_SAFE, retrySafe);
        ctx.future(() -> withTimeout(ctx, store.write(batch, answers)).handle((written, failure) -> {
            if (failure != null) {
                throw new CompletionException(explained(ctx, Task.cause(failure), writes));
            }
            String leader = node.otherLeader(written.ledger());
            if (!leader.isEmpty()) {
                ctx.header(HttpForwarder.LEADER, leader);
            }
            ctx.status(written.commit().existing() ? 200 : createdStatus);
            Json.Fields commit = answer.of(written);
            if (proofRequest == null) {
                return reply(ctx, commit);
            }
            ctx.future(() ->
                    evidence.submit(proofRequest, onBehalfOf, written).thenApply(proof -> reply(ctx, commit, proof)));
            return ctx;
        }));
    }

    private static Context reply(Context ctx, Json.Fields commit) {
        return ctx.contentType(ContentNegotiation.JSON).result(Json.object(commit));
    }

    /**
     * Responds with a commit and its proof. If the proof does not fit in the memory budget, the response contains only
     * the commit.
     */
    private static Context reply(Context ctx, Json.Fields commit, Json.Fields proof) {
        try {
            HttpReplies.largeObject(ctx, json -> {
                commit.write(json);
                proof.write(json);
            });
            return ctx;
        } catch (IOException | RuntimeException overBudget) {
            return reply(ctx, commit);
        }
    }

    private CompletableFuture<WriteResult> withTimeout(Context ctx, CompletableFuture<WriteResult> write) {
        return RequestBodyReader.cameLate(ctx) ? write.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS) : write;
    }

    static void add(Store store, WriteBatch batch, Write write) throws IOException {
        if (write.condition() instanceof Condition.Unchanged unchanged) {
            batch.expect(write.table(), write.key(), unchanged.sequence());
        } else if (write.condition() != null) {
            batch.expectAbsent(write.table(), write.key());
        }
        byte[] value = write.value();
        if (value == null) {
            batch.delete(write.table(), write.key());
        } else {
            batch.put(write.table(), write.key(), value, expiry(store, write));
        }
    }

    /** Returns when a put's entry expires, in microseconds since the Unix epoch; 0 if it never does. */
    static long expiry(Store store, Write put) throws IOException {
        return put.ttlSeconds() == 0 ? put.expiresAt() : store.expiryAfter(Duration.ofSeconds(put.ttlSeconds()));
    }

    /** Returns the request's {@code Idempotency-Key}, which makes a retry safe; null if there is none. */
    static byte @Nullable [] requestId(Context ctx) {
        String text = ctx.header("Idempotency-Key");
        return text == null ? null : requestId("Idempotency-Key", text);
    }

    /**
     * Validates the length of an idempotency key, and returns it in UTF-8.
     *
     * @param name the header or field that contains the key, for error messages
     */
    static byte[] requestId(String name, String text) {
        byte[] id = text.getBytes(StandardCharsets.UTF_8);
        if (id.length == 0 || id.length > REQUEST_ID_LENGTH_MAX) {
            throw HttpProblem.invalid(name + " must have 1 to " + REQUEST_ID_LENGTH_MAX + " bytes, has " + id.length);
        }
        return id;
    }

    /**
     * Adds details for the client to the failure of a write: the duplicate key, or the operation whose condition does
     * not hold. A timeout becomes a 504 error.
     */
    private Throwable explained(Context ctx, Throwable failure, List<Write> writes) {
        if (failure instanceof DuplicateKeyException && writes.size() == 1) {
            return new HttpProblem(
                    HttpProblem.Kind.DUPLICATE_KEY,
                    "Key '" + InputSanitizer.key(writes.get(0).key()) + "' already exists");
        }
        if (failure instanceof ConflictException conflict) {
            if (Preconditions.areSent(ctx)) {
                return ProblemMapper.failed(conflict, HttpProblem.Kind.PRECONDITION_FAILED);
            }
            for (int i = 0; i < writes.size(); i++) {
                if (writes.get(i).table().equals(conflict.condition().table())
                        && Arrays.equals(writes.get(i).key(), conflict.key())) {
                    return ProblemMapper.failed(conflict, HttpProblem.Kind.CONFLICT)
                            .with("operation", i)
                            .with("operations", List.of(i));
                }
            }
        }
        return failure instanceof TimeoutException ? ProblemMapper.late(timeout.toMillis()) : failure;
    }

    /**
     * Returns whether all writes are unconditional and go to write-once tables, which makes them idempotent. A
     * conditional write does not qualify, because the write itself can make its condition fail on a retry.
     *
     * @param ifUnknown the result if the table policies cannot be read
     */
    private static boolean isWriteOnce(GuardedStore store, List<Write> writes, boolean ifUnknown) {
        try {
            for (Write write : writes) {
                if (write.condition() != null || store.table(write.table()).policy() != TablePolicy.WRITE_ONCE) {
                    return false;
                }
            }
            return true;
        } catch (IOException | RuntimeException e) {
            return ifUnknown;
        }
    }

    private static Json.Fields single(Write write, WriteResult written, String message) {
        return Json.successful(json -> {
            json.writeStringField("message", message);
            EntryJson.key(json, write.key(), write.encoding());
            json.writeStringField("table", write.table().toString());
            json.writeStringField("ledger_id", written.ledger());
            EntryJson.commit(json, written.commit());
        });
    }

    /**
     * Returns the response fields for a batch. Writes to the shard that has the commit get their sequence numbers.
     * Writes to other shards have none yet, and get only their ledger's id.
     *
     * @param ledgers the ledger id of each write
     */
    private static Json.Fields many(WriteResult written, List<String> ledgers) {
        return Json.successful(json -> {
            json.writeNumberField("total_processed", ledgers.size());
            json.writeStringField("ledger_id", written.ledger());
            if (written.transaction() != null) {
                json.writeStringField("tx_id", written.transaction());
            }
            EntryJson.place(json, written.commit());
            json.writeArrayFieldStart("results");
            long sequence = written.commit().sequence();
            for (int i = 0; i < ledgers.size(); i++) {
                json.writeStartObject();
                json.writeNumberField("operation", i);
                json.writeBooleanField("success", true);
                if (ledgers.get(i).equals(written.ledger())) {
                    json.writeNumberField("sequence_number", sequence++);
                } else {
                    json.writeStringField("ledger_id", ledgers.get(i));
                }
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }
}
