package io.blockdb.client;

import io.blockdb.client.wire.Call;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.Connection;
import io.blockdb.client.wire.Errand;
import io.blockdb.client.wire.Problem;
import io.blockdb.client.wire.Request;
import io.blockdb.service.Task;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the operations of a client, and turns their failures into the client's exceptions.
 *
 * <p>Threading: any thread.
 */
final class Sender {
    private final Connection connection;
    private final HttpTransport transport;
    private final @Nullable Sockets sockets;
    private final Map<Errand, CompletableFuture<?>> underWay = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** @param sockets null if waiting calls go through the transport too */
    Sender(List<URI> servers, HttpTransport transport, @Nullable Sockets sockets) {
        this.sockets = sockets;
        this.connection = new Connection(servers, transport);
        this.transport = transport;
    }

    Connection connection() {
        return connection;
    }

    HttpTransport transport() {
        return transport;
    }

    /** Starts an operation. Cancelling the future ends its present call. */
    <T> CompletableFuture<T> start(Function<Errand, CompletableFuture<T>> operation) {
        return start(new Errand(connection), operation);
    }

    private <T> CompletableFuture<T> start(Errand errand, Function<Errand, CompletableFuture<T>> operation) {
        checkOpen();
        CompletableFuture<T> result = new CompletableFuture<>();
        CompletableFuture<?> unused = operation.apply(errand).whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                Throwable cause = Task.cause(failure);
                result.completeExceptionally(cause instanceof CallException failed ? translated(failed) : cause);
            }
        });
        underWay.put(errand, result);
        CompletableFuture<?> unusedToo = result.whenComplete((value, failure) -> {
            underWay.remove(errand);
            errand.cancel();
        });
        if (closed) {
            result.cancel(true);
        }
        return result;
    }

    /** Sends a call, and waits as {@link #await} does. */
    <T> T call(Call<T> call) {
        return await(errand -> errand.send(call));
    }

    /** Runs an operation. An interrupt ends it, and the thread's interrupt flag stays set. */
    <T> T await(Function<Errand, CompletableFuture<T>> operation) {
        Waiter waiter = sockets == null ? null : new Waiter(transport, sockets);
        Errand errand = new Errand(connection, waiter == null ? transport : waiter);
        CompletableFuture<T> result = start(errand, operation);
        try {
            if (waiter != null) {
                waiter.workUntil(result);
            }
            return result.get();
        } catch (InterruptedException e) {
            result.cancel(true);
            Thread.currentThread().interrupt();
            throw abandoned(errand, "interrupted while waiting", e);
        } catch (CancellationException e) {
            throw abandoned(errand, "the client was closed", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                // Makes the stack trace show the caller, not the thread that read the answer.
                failure.fillInStackTrace();
                throw failure;
            }
            throw new IllegalStateException("a call failed", e.getCause());
        }
    }

    /** Waits, and ends as {@link #await} does. */
    void pause(Duration pause) {
        CompletableFuture<Boolean> passed = new CompletableFuture<>();
        transport.after(pause, () -> passed.complete(true));
        boolean unused = await(errand -> passed);
    }

    private static BlockDbClientException abandoned(Errand errand, String why, Exception cause) {
        Request write = errand.write();
        UnreachableException abandoned = new UnreachableException(why, cause);
        return write == null ? abandoned : OutcomeUnknownException.of(write, abandoned);
    }

    private static BlockDbClientException translated(CallException failure) {
        Problem problem = failure.problem();
        String message = String.valueOf(failure.getMessage());
        BlockDbClientException reason = switch (failure.kind()) {
            case UNUSABLE, NOT_SENT, UNANSWERED -> new UnreachableException(message, failure.getCause());
            case REFUSED -> new RefusedException(Objects.requireNonNull(problem));
            case MALFORMED ->
                new MalformedAnswerException(
                        problem != null && problem.status() >= 300
                                ? message + ": a redirect is not followed; give the client its target"
                                : message,
                        failure.getCause());
        };
        return failure.isInDoubt() ? OutcomeUnknownException.of(failure.request(), reason) : reason;
    }

    boolean isClosed() {
        return closed;
    }

    void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
    }

    /** Cancels operations in progress, closes the connections and refuses new operations. */
    void close() {
        closed = true;
        underWay.values().forEach(operation -> operation.cancel(true));
        if (sockets != null) {
            sockets.close();
        }
        Disconnection.of(transport.http());
    }
}
