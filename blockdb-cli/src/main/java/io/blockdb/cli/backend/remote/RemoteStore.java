package io.blockdb.cli.backend.remote;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.TableListing;
import io.blockdb.client.trust.CrossShardWrites;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiConnection;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.CancellableOperation;
import io.blockdb.client.wire.DiffCalls;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.IdempotentWriter;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.client.wire.TxCalls;
import io.blockdb.client.wire.Write;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.DueCount;
import io.blockdb.db.Operation;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.results.TableCreation;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Store} of a database on a server. Error responses become the engine's own exceptions. The server
 * determines the principal of each write, and the id of each transaction.
 *
 * <p>Threading: thread-safe. Reads block the calling thread until the server responds.
 */
public final class RemoteStore implements Store {
    /**
     * The timeout for listing the tables before a write. It is short because the listing needs all shards, and must not
     * delay a write to an available shard for long.
     */
    private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(5);

    private final ApiConnection connection;
    private final @Nullable LedgerId ledger;
    private final IdempotentWriter writer = new IdempotentWriter();

    /** The newest acknowledged write of each ledger. */
    private final Map<String, WriteResult> newestWrites = new ConcurrentHashMap<>();

    /** The acknowledged transactions that the session's next proved read must locate. The limit is about 1 MB. */
    private final CrossShardWrites crossShardWrites = new CrossShardWrites(10_000);

    /**
     * Creates a store on a connection.
     *
     * @param ledger the only ledger to read, or null for the whole database
     */
    public RemoteStore(ApiConnection connection, @Nullable LedgerId ledger) {
        this.connection = connection;
        this.ledger = ledger;
    }

    /**
     * Sends a call and waits for its result. An error response becomes the exception that the embedded engine would
     * throw.
     */
    public <T> T execute(ApiCall<T> call) throws IOException {
        try {
            return Task.await(newOperation().send(call));
        } catch (CallException e) {
            throw RefusalTranslator.of(e);
        }
    }

    /**
     * Lists the tables before a write, or returns null if that fails. Also passes the table policies to the
     * {@link IdempotentWriter}, which saves the writer from requesting a table's policy before a put.
     */
    @Nullable
    TableListing tablesBeforeWrite() {
        EntryCalls.Tables listed;
        try {
            listed = Task.await(newOperation()
                            .send(EntryCalls.tables(null, false)
                                    .within(LISTING_TIMEOUT)
                                    .orEmpty(ErrorCode.values())))
                    .orElse(null);
        } catch (IOException e) {
            return null;
        }
        if (listed == null) {
            return null;
        }
        List<TableName> names = new ArrayList<>();
        for (StoreSnapshot.Table table : listed.tables()) {
            writer.learn(table.info().name(), table.info().policy());
            names.add(table.info().name());
        }
        return new TableListing(names, listed.rules().implicitTables());
    }

    CancellableOperation newOperation() {
        return new CancellableOperation(connection);
    }

    /**
     * Wraps the future of a write, so that a rejection by the server becomes the exception that the embedded engine
     * would throw.
     */
    static <T> CompletableFuture<T> refusing(CompletableFuture<T> write) {
        return write.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                Task.cause(failure) instanceof CallException rejection
                        ? RefusalTranslator.ofWrite(rejection)
                        : failure));
    }

    /** Writes a batch atomically. Each condition must be on a key that the batch writes. */
    @Override
    public CompletableFuture<WriteResult> write(WriteBatch batch, Executor callbackExecutor) {
        return Task.start(() -> {
            List<Write> writes = writes(batch);
            byte[] id = batch.requestId();
            String key = id == null ? null : new String(id, StandardCharsets.US_ASCII);
            return refusing(writer.send(
                            newOperation(),
                            IdempotentWriter.call(writes, onBehalfOf(batch.author()), false),
                            writes,
                            key))
                    .thenApplyAsync(this::wrote, callbackExecutor);
        });
    }

    WriteResult wrote(WriteResult result) {
        newestWrites.merge(
                String.valueOf(result.ledger()),
                result,
                (known, next) -> known.commit().height() > next.commit().height() ? known : next);
        String transaction = result.transaction();
        if (transaction != null) {
            crossShardWrites.add(transaction);
        }
        return result;
    }

    CrossShardWrites crossShardWrites() {
        return crossShardWrites;
    }

    Collection<WriteResult> ownWrites() {
        return newestWrites.values();
    }

    /** Returns an author's end user and reference, without the principal, which the server determines itself. */
    static Author onBehalfOf(String author) {
        return Author.parse(author).through("");
    }

    /**
     * Converts a batch to the writes that are sent to the server, each with the condition on its key.
     *
     * @throws IllegalArgumentException if the batch is empty, a key has several conditions, or a condition is on a key
     *     that is not written
     */
    public static List<Write> writes(WriteBatch batch) {
        Map<List<Object>, Long> expected = new HashMap<>();
        for (Condition condition : batch.conditions()) {
            byte[] key = condition instanceof Condition.OfKey ofKey ? ofKey.key() : new byte[0];
            long sequence = condition instanceof Condition.Unchanged unchanged ? unchanged.sequence() : Write.ABSENT;
            if (expected.put(List.of(condition.table(), ByteBuffer.wrap(key)), sequence) != null) {
                throw new IllegalArgumentException("a server takes one condition for each key");
            }
        }
        List<Write> writes = new ArrayList<>();
        for (Operation operation : batch.operations()) {
            if (operation instanceof Operation.Put put) {
                Long sequence = expected.remove(List.of(put.table(), ByteBuffer.wrap(put.key())));
                writes.add(new Write(put.table(), put.key(), put.value(), 0, put.expiresAt(), sequence));
            } else if (operation instanceof Operation.Delete delete) {
                Long sequence = expected.remove(List.of(delete.table(), ByteBuffer.wrap(delete.key())));
                writes.add(new Write(delete.table(), delete.key(), null, 0, 0, sequence));
            }
        }
        if (writes.isEmpty() || !expected.isEmpty()) {
            throw new IllegalArgumentException(
                    writes.isEmpty()
                            ? "the batch is empty"
                            : "a server takes conditions only on keys that are written");
        }
        return writes;
    }

    /**
     * Opens a snapshot, whose reads are always linearizable. A block height that does not exist is detected only by the
     * snapshot's first read.
     */
    @Override
    public CompletableFuture<StoreSnapshot> read(ReadPoint at) {
        try {
            return CompletableFuture.completedFuture(RemoteSnapshot.of(this, ledger, at));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletableFuture<Tx> begin(Tx.Options options) {
        return refusing(newOperation()
                .send(TxCalls.begin(options.readOnly(), null, onBehalfOf(options.author()))
                        .map(calls -> new RemoteTx(this, calls))));
    }

    @Override
    public long expiryAfter(Duration lifetime) throws IOException {
        return execute(Health.call()).time() + lifetime.toNanos() / 1_000;
    }

    @Override
    public TableCreation createTable(List<Operation> definitions, String author) throws IOException {
        CreateTableRequest request = definitions.size() == 1
                ? new CreateTableRequest(definitions)
                : new CreateTableRequest(definitions, execute(EntryCalls.tables(null, false)));
        return execute(request.call());
    }

    @Override
    public Commit define(List<Operation> definitions, String author) throws IOException {
        if (definitions.get(0) instanceof Operation.CreateTable) {
            return createTable(definitions, author).commit();
        }
        Operation first = definitions.get(0);
        ApiCall<ResponseFields> call;
        if (first instanceof Operation.CreateIndex index) {
            call = AdminCalls.createIndex(index.table().toString(), index.name(), index.fields(), index.unique());
        } else if (first instanceof Operation.DeleteIndex index) {
            call = AdminCalls.deleteIndex(index.table().toString(), index.name());
        } else if (first instanceof Operation.PlaceHold hold) {
            call = AdminCalls.placeHold(hold);
        } else if (first instanceof Operation.ReleaseHold hold) {
            call = AdminCalls.releaseHold(hold);
        } else if (first instanceof Operation.SetImplicitTables set) {
            call = AdminCalls.setImplicitTables(set.allowed());
        } else {
            call = AdminCalls.defineTable(definitions);
        }
        return execute(call.map(AdminCalls::commit));
    }

    @Override
    public DueCount countDue(TableName table, Duration period) throws IOException {
        return execute(AdminCalls.countDue(table, period));
    }

    @Override
    public List<String> breakWarnings(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to)
            throws IOException {
        return execute(DiffCalls.breaks(table, from, to)
                        .in(ledger)
                        .orEmptyIf(problem -> problem.isUnknownRoute() || problem.code() == ErrorCode.NOT_FOUND))
                .orElse(List.of());
    }
}
