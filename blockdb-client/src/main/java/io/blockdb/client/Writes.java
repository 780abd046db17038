package io.blockdb.client;

import io.blockdb.base.LedgerId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends writes, and makes them safe to repeat where that is possible.
 *
 * <p>Threading: any thread.
 */
final class Writes {
    private final Transport transport;
    private final TablePolicies policies;
    private final Duration timeout;
    private final @Nullable LedgerId ledger;
    private final Function<Commit, CompletableFuture<Commit>> check;

    /**
     * @param ledger the ledger to write to; null for whichever the server has
     * @param check checks each commit, and fails if it belongs to another database
     */
    Writes(
            Transport transport,
            TablePolicies policies,
            Duration timeout,
            @Nullable LedgerId ledger,
            Function<Commit, CompletableFuture<Commit>> check) {
        this.ledger = ledger;
        this.transport = transport;
        this.policies = policies;
        this.timeout = timeout;
        this.check = check;
    }

    Pending<Commit> put(Key key, byte[] value) {
        List<Batch.Operation> put = List.of(new Batch.Operation(key, value, 0));
        byte[] body = Bodies.put(put.get(0));
        return send(put, null, name -> call("POST", path("/api/v1/put"), body, name), Answers::commit);
    }

    Pending<Commit> delete(Key key) {
        String path = Paths.ofKey("/api/v1/keys/", key).with("ledger", ledger).toString();
        return send(
                List.of(new Batch.Operation(key, null, 0)),
                null,
                name -> call("DELETE", path, null, name),
                Answers::commit);
    }

    Pending<Commit> write(Batch batch) {
        List<Batch.Operation> operations = List.copyOf(batch.operations());
        if (operations.isEmpty()) {
            throw new IllegalArgumentException("the batch is empty");
        }
        byte[] body = Bodies.batch(operations);
        return send(
                operations,
                batch.idempotencyKey(),
                name -> call("POST", path("/api/v1/batch"), body, name),
                answer -> Answers.batch(answer, operations.size()));
    }

    private Pending<Commit> send(
            List<Batch.Operation> operations,
            @Nullable String givenName,
            Function<@Nullable String, Call> named,
            Function<Answer, Commit> parser) {
        Pending<Commit> pending = new Pending<>();
        return pending.endingAs(name(operations, givenName, pending)
                .thenCompose(name -> {
                    Call call = named.apply(name.orElse(null));
                    return pending.now(call, transport.send(call, parser));
                })
                .exceptionallyCompose(failure -> decided(Pending.unwrapped(failure), operations, pending))
                .thenCompose(check));
    }

    /** Returns the sequence number of the entry that records the erasure. */
    long erase(Key key, long sequence, String reason) {
        // Erasing the same entry again has no further effect.
        return transport.call(
                call("POST", path("/api/v1/erase"), Bodies.erase(key, sequence, reason), null), Answers::sequence);
    }

    Table createTable(Table table) {
        // Creating the same table again has no further effect.
        Table created = transport.call(call("POST", path("/api/v1/tables"), Bodies.table(table), null), Answers::table);
        policies.learn(List.of(created));
        return created;
    }

    Table alterTable(String name, boolean erasable) {
        // A late repetition could undo a change that somebody else made in the meantime.
        Call call = new Call(
                "PATCH",
                path("/api/v1/tables/" + Paths.encoded(name)),
                Bodies.erasable(erasable),
                Call.JSON,
                null,
                Call.Repeat.UNSAFE_WRITE,
                timeout);
        return transport.call(call, Answers::table);
    }

    long createIndex(String table, String name, String fields, boolean unique) {
        // Declaring the same index again has no further effect.
        byte[] body = Bodies.index(table, name, fields, unique);
        return transport.call(call("POST", path("/api/v1/indexes"), body, null), Answers::sequence);
    }

    long deleteIndex(String table, String name) {
        // A late repetition could delete an index that somebody else declared in the meantime.
        Paths path = Paths.of("/api/v1/indexes/" + Paths.encoded(name))
                .with("table", table)
                .with("ledger", ledger);
        Call call = new Call("DELETE", path.toString(), null, Call.JSON, null, Call.Repeat.UNSAFE_WRITE, timeout);
        return transport.call(call, Answers::sequence);
    }

    List<Table> tables() {
        List<Table> listed = transport.call(Call.get("/api/v1/tables", Call.JSON, timeout), Answers::tables);
        policies.learn(listed);
        return listed;
    }

    private String path(String route) {
        return Paths.of(route).with("ledger", ledger).toString();
    }

    private Call call(String method, String path, byte @Nullable [] body, @Nullable String name) {
        return new Call(method, path, body, Call.JSON, name, Call.Repeat.SAFE_WRITE, timeout);
    }

    /** The idempotency key that the operations need: the one given, a new one, or none. */
    private CompletableFuture<Optional<String>> name(
            List<Batch.Operation> operations, @Nullable String given, Pending<?> pending) {
        if (given != null) {
            return CompletableFuture.completedFuture(Optional.of(given));
        }
        // A condition that held may fail when the write is repeated, because of the write itself.
        boolean always = operations.stream()
                .anyMatch(operation ->
                        operation.value() == null || operation.ttlSeconds() > 0 || operation.expected() != null);
        if (always) {
            return CompletableFuture.completedFuture(
                    Optional.of(transport.timing().newIdempotencyKey()));
        }
        Set<String> tables =
                operations.stream().map(operation -> operation.key().table()).collect(Collectors.toSet());
        return policies.areWriteOnce(tables, pending)
                .thenApply(writeOnce -> writeOnce
                        ? Optional.empty()
                        : Optional.of(transport.timing().newIdempotencyKey()));
    }

    /**
     * Resolves the one ambiguous refusal: the key of a write-once table exists, but an earlier attempt may have written
     * it. The server answers a repeated write with its commit if the value is the same and the caller may read it. So
     * if the key can be read, it has another value, and nothing was written.
     */
    private CompletableFuture<Commit> decided(Throwable failure, List<Batch.Operation> operations, Pending<?> pending) {
        if (!(failure instanceof OutcomeUnknownException)
                || !(failure.getCause() instanceof RefusedException refusal)
                || !refusal.isDuplicateKey()) {
            return CompletableFuture.failedFuture(failure);
        }
        int number = refusal.operations().isEmpty() ? 0 : refusal.operations().get(0);
        Key key = operations.get(Objects.checkIndex(number, operations.size())).key();
        Call call = Call.get(Paths.ofKey("/api/v1/get/", key).toString(), Call.JSON, timeout);
        return pending.now(call, transport.send(call, answer -> true))
                .handle((readable, unreadable) -> readable != null ? refusal : failure)
                .thenCompose(CompletableFuture::failedFuture);
    }
}
