package io.blockdb.server.http;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.ShardLayout;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.WriteRequest.Defaults;
import io.blockdb.server.http.WriteRequest.Write;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.Caller;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Put, delete and batch. No thread waits for the disk: the response is sent when the commit completes.
 *
 * <p>Threading: any thread.
 */
final class WriteResource {
    static final String PUT = "/api/v1/put";
    static final String KEYS = "/api/v1/keys/<key>";

    private static final int REQUEST_ID_LENGTH_MAX = 128;

    private final Node node;
    private final Executor answers;
    private final ServerConfig.Limits limits;
    private final long requestTimeoutMillis;

    /**
     * @param answers runs the tasks that send the responses
     */
    WriteResource(Node node, Executor answers, HttpSettings settings) {
        this.node = node;
        this.answers = answers;
        this.limits = settings.limits();
        this.requestTimeoutMillis = settings.requestTimeoutMillis();
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.POST, PUT, Access.WRITE, bodied(this::put)),
                new Route(HandlerType.DELETE, KEYS, Access.WRITE, this::delete),
                new Route(HandlerType.POST, "/api/v1/batch", Access.WRITE, bodied(this::batch)));
    }

    private Handler bodied(Handler next) {
        return Body.first(limits.bodySize(), limits.bodyTimeout(), next);
    }

    /** Builds the response to a successful write. */
    interface Answer {
        byte[] of(Stored stored);
    }

    /**
     * A batch that was written.
     *
     * @param commit its place in the ledger of its first write
     * @param ledgers the id of the ledger of each write
     * @param transaction the id of its decision if it has several ledgers, or null
     */
    record Stored(
            Commit commit, List<String> ledgers, @Nullable String transaction) {}

    private void put(Context ctx) throws IOException {
        WriteRequest request = WriteRequest.put(Body.of(ctx), defaults(ctx), limits);
        Write body = request.operations().get(0);
        Write write = body.with(Preconditions.of(ctx, body.table(), body.key()));
        commit(ctx, List.of(write), 201, stored -> single(write, stored, "Data stored successfully"));
    }

    private void delete(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        TableName table = Asked.table(ctx);
        if (table.isSystem()) {
            throw Problem.invalid("table '" + table + "' is reserved: names that begin with _ belong to BlockDB");
        }
        byte[] key = Asked.key(ctx, encoding);
        Write write = new Write(table, key, null, encoding, 0, 0, Preconditions.of(ctx, table, key));
        commit(ctx, List.of(write), 200, stored -> single(write, stored, "Data deleted successfully"));
    }

    private void batch(Context ctx) throws IOException {
        List<Write> writes =
                WriteRequest.batch(Body.of(ctx), defaults(ctx), limits).operations();
        commit(ctx, writes, 201, WriteResource::many);
    }

    private static Defaults defaults(Context ctx) {
        return new Defaults(ctx.queryParam("table"), ctx.queryParam("encoding"));
    }

    /**
     * Commits writes if the caller may, and answers.
     *
     * @param created status of the answer if something was written
     */
    void commit(Context ctx, List<Write> writes, int created, Answer answer) throws IOException {
        Ledgers.check(ctx, node);
        Caller caller = Asked.caller(ctx);
        WriteBatch batch = new WriteBatch().author(caller.id());
        for (Write write : writes) {
            caller.requireWrite(write.table());
            if (write.condition() != null) {
                caller.requireRead(write.table());
            }
            add(batch, write);
        }
        byte[] requestId = requestId(ctx);
        if (requestId != null) {
            batch.requestId(requestId);
        }
        boolean repeatable = requestId != null;
        boolean reads = writes.stream().allMatch(write -> caller.mayRead(write.table()));
        // A member that is removed from its cluster meanwhile still knows its tables.
        BlockDb database = node.database();
        BooleanSupplier retrySafe = () -> repeatable || writeOnce(database, writes);
        ctx.attribute(Problems.RETRY_SAFE, retrySafe);
        ctx.future(() -> begin(ctx, batch, writes).handle((stored, failure) -> {
            if (failure != null) {
                Throwable known = failure(ctx, failure, writes, retrySafe);
                Problems.answer(ctx, reads ? known : hiding(known, writes));
            } else if (stored.commit.existing() && !reads && !isOwnRequest(caller, requestId, writes.get(0))) {
                Problems.answer(ctx, exists(writes));
            } else {
                ctx.status(stored.commit.existing() ? 200 : created);
                ctx.contentType("application/json");
                ctx.result(answer.of(stored));
            }
            return null;
        }));
    }

    private CompletableFuture<Stored> write(WriteBatch batch, List<Write> writes) throws IOException {
        NodeShards shards = node.shards();
        if (shards == null) {
            return node.write(batch, answers)
                    .thenApply(commit -> new Stored(commit, Collections.nCopies(writes.size(), node.ledgerId()), null));
        }
        ShardLayout layout = shards.all().layout();
        List<String> ledgers = writes.stream()
                .map(write -> layout.ledger(layout.shardOf(write.table(), write.key()))
                        .toString())
                .toList();
        return shards.writable()
                .write(batch, answers)
                .thenApply(written -> new Stored(written.commit(), ledgers, written.transaction()));
    }

    private CompletableFuture<Stored> begin(Context ctx, WriteBatch batch, List<Write> writes) {
        try {
            CompletableFuture<Stored> begun = write(batch, writes);
            return Body.cameLate(ctx) ? begun.orTimeout(requestTimeoutMillis, TimeUnit.MILLISECONDS) : begun;
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void add(WriteBatch batch, Write write) throws IOException {
        if (write.condition() instanceof Condition.Unchanged unchanged) {
            batch.expect(write.table(), write.key(), unchanged.sequence());
        } else if (write.condition() != null) {
            batch.expectAbsent(write.table(), write.key());
        }
        byte[] value = write.value();
        if (value == null) {
            batch.delete(write.table(), write.key());
            return;
        }
        long expiresAt = write.expiresAt();
        if (write.ttlSeconds() != 0) {
            expiresAt = node.database().expiryAfter(Duration.ofSeconds(write.ttlSeconds()));
        }
        batch.put(write.table(), write.key(), value, expiresAt);
    }

    /** The id by which the client may repeat the request, or null. */
    static byte @Nullable [] requestId(Context ctx) {
        String text = ctx.header("Idempotency-Key");
        if (text == null) {
            return null;
        }
        byte[] id = text.getBytes(StandardCharsets.UTF_8);
        if (id.length == 0 || id.length > REQUEST_ID_LENGTH_MAX) {
            throw Problem.invalid(
                    "Idempotency-Key must have 1 to " + REQUEST_ID_LENGTH_MAX + " bytes, has " + id.length);
        }
        return id;
    }

    /**
     * Adds what the client needs to know about a failed write: the key, the operation whose condition does not hold, and
     * whether the write can safely be repeated.
     */
    private Throwable failure(Context ctx, Throwable thrown, List<Write> writes, BooleanSupplier retrySafe) {
        Throwable failure =
                thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (failure instanceof DuplicateKeyException && writes.size() == 1) {
            return new Problem(
                    Problem.Kind.DUPLICATE_KEY,
                    "Key '" + Shown.key(writes.get(0).key()) + "' already exists");
        }
        if (failure instanceof ConflictException conflict) {
            if (Preconditions.areSent(ctx)) {
                return Problems.failed(conflict, Problem.Kind.PRECONDITION_FAILED);
            }
            int operation = operationOf(conflict, writes);
            return Problems.failed(conflict, Problem.Kind.CONFLICT)
                    .with("operation", operation)
                    .with("operations", List.of(operation));
        }
        if (failure instanceof TimeoutException) {
            return Problems.late(requestTimeoutMillis).with("retry_safe", retrySafe.getAsBoolean());
        }
        if (failure instanceof OutcomeUnknownException) {
            return Problems.of(failure, "-").with("retry_safe", retrySafe.getAsBoolean());
        }
        return failure;
    }

    /** The index of the operation that writes the key of a failed condition. */
    private static int operationOf(ConflictException conflict, List<Write> writes) {
        int operation = 0;
        while (!writes.get(operation).table().equals(conflict.condition().table())
                || !Arrays.equals(writes.get(operation).key(), conflict.key())) {
            operation++;
        }
        return operation;
    }

    /**
     * The result of {@link #failure} for callers who may write but not read. They learn only that a key exists, not what
     * is stored.
     */
    private static Throwable hiding(Throwable failure, List<Write> writes) {
        boolean tells = failure instanceof DuplicateKeyException
                || (failure instanceof RefusedException refused
                        && refused.reason() == RefusedException.Reason.PARTLY_STORED);
        return tells ? exists(writes) : failure;
    }

    private static Problem exists(List<Write> writes) {
        return new Problem(
                Problem.Kind.DUPLICATE_KEY,
                writes.size() == 1
                        ? "Key '" + Shown.key(writes.get(0).key()) + "' already exists"
                        : "a key of the batch already exists");
    }

    /** Whether the entry was written by an earlier request of this caller with the same id. */
    private boolean isOwnRequest(Caller caller, byte @Nullable [] requestId, Write first) {
        if (requestId == null) {
            return false;
        }
        NodeShards shards = node.shards();
        try {
            return shards == null
                    ? node.database().shard().request(caller.id(), requestId) >= 0
                    : shards.all()
                            .knowsRequest(
                                    shards.all().layout().shardOf(first.table(), first.key()), caller.id(), requestId);
        } catch (IOException | RuntimeException e) {
            // Without that knowledge, the caller is treated like any other.
            return false;
        }
    }

    /**
     * Whether all tables are write-once, so that repeating the write has no further effect. A condition that held may
     * fail the second time, because of the write itself.
     */
    private static boolean writeOnce(BlockDb database, List<Write> writes) {
        if (writes.stream().anyMatch(write -> write.condition() != null)) {
            return false;
        }
        try {
            return Tables.allWriteOnce(database, writes);
        } catch (IOException | RuntimeException e) {
            return false;
        }
    }

    private static byte[] single(Write write, Stored stored, String message) {
        Commit commit = stored.commit;
        ByteText encoding = write.encoding().able(write.key(), null);
        return Json.success(json -> {
            json.writeStringField("message", message);
            json.writeFieldName("key");
            encoding.write(json, write.key());
            json.writeStringField("encoding", encoding.label());
            json.writeStringField("table", write.table().toString());
            json.writeStringField("ledger_id", stored.ledgers.get(0));
            json.writeNumberField("sequence_number", commit.sequence());
            place(json, commit);
        });
    }

    /** Writes to other ledgers than the first have no sequence yet. */
    private static byte[] many(Stored stored) {
        int operations = stored.ledgers.size();
        Commit commit = stored.commit;
        return Json.success(json -> {
            json.writeNumberField("total_processed", operations);
            json.writeStringField("ledger_id", stored.ledgers.get(0));
            if (stored.transaction != null) {
                json.writeStringField("tx_id", stored.transaction);
            }
            place(json, commit);
            json.writeArrayFieldStart("results");
            long sequence = commit.sequence();
            for (int i = 0; i < operations; i++) {
                json.writeStartObject();
                json.writeNumberField("operation", i);
                json.writeBooleanField("success", true);
                if (stored.ledgers.get(i).equals(stored.ledgers.get(0))) {
                    json.writeNumberField("sequence_number", sequence++);
                } else {
                    json.writeStringField("ledger_id", stored.ledgers.get(i));
                }
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    /** Writes the position of a commit in the ledger. */
    static void place(com.fasterxml.jackson.core.JsonGenerator json, Commit commit) throws IOException {
        json.writeNumberField("height", commit.height());
        json.writeStringField("block_hash", commit.blockHash().toString());
        json.writeNumberField("timestamp", commit.timestamp());
        if (commit.existing()) {
            json.writeBooleanField("existing", true);
        }
    }
}
