package io.blockdb.client;

import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiConnection;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.CancellableOperation;
import io.blockdb.client.wire.SocketPool;
import io.blockdb.service.Task;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a client's operations, blocking or asynchronously, and converts their failures to
 * {@link BlockDbClientException}s. An operation is a sequence of API calls that is cancelled as a whole.
 *
 * <p>Thread-safe.
 */
final class ClientCallExecutor {
    private final ApiConnection connection;
    private final HttpTransport transport;
    private final @Nullable SocketPool socketPool;
    private final Map<CancellableOperation, CompletableFuture<?>> inFlight = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /**
     * Creates an executor for the given servers.
     *
     * @param socketPool the sockets for blocking calls; null if those must also use {@code transport}, as behind an
     *     HTTP proxy
     */
    ClientCallExecutor(List<URI> servers, HttpTransport transport, @Nullable SocketPool socketPool) {
        this.socketPool = socketPool;
        this.connection = new ApiConnection(servers, transport);
        this.transport = transport;
    }

    ApiConnection connection() {
        return connection;
    }

    HttpTransport transport() {
        return transport;
    }

    /** Starts an operation without blocking. Cancelling the returned future aborts the operation's current call. */
    <T> CompletableFuture<T> start(Function<CancellableOperation, CompletableFuture<T>> operation) {
        return start(new CancellableOperation(connection), operation);
    }

    private <T> CompletableFuture<T> start(
            CancellableOperation running, Function<CancellableOperation, CompletableFuture<T>> operation) {
        checkOpen();
        CompletableFuture<T> result = new CompletableFuture<>();
        CompletableFuture<?> unused = operation.apply(running).whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                Throwable cause = Task.cause(failure);
                result.completeExceptionally(
                        cause instanceof CallException failed ? BlockDbClientException.of(failed) : cause);
            }
        });
        inFlight.put(running, result);
        CompletableFuture<?> unusedToo = result.whenComplete((value, failure) -> {
            inFlight.remove(running);
            running.cancel();
        });
        if (closed) {
            result.cancel(true);
        }
        return result;
    }

    /** Sends one call, and blocks until it completes, as {@link #await} does. */
    <T> T call(ApiCall<T> call) {
        return await(running -> running.send(call));
    }

    /**
     * Runs an operation, and blocks until it completes. An interrupt aborts the operation, and the thread's interrupt
     * flag stays set.
     */
    <T> T await(Function<CancellableOperation, CompletableFuture<T>> operation) {
        BlockingTransport blockingTransport = socketPool == null ? null : new BlockingTransport(transport, socketPool);
        CancellableOperation running =
                new CancellableOperation(connection, blockingTransport == null ? transport : blockingTransport);
        CompletableFuture<T> result = start(running, operation);
        try {
            if (blockingTransport != null) {
                blockingTransport.workUntil(result);
            }
            return result.get();
        } catch (InterruptedException e) {
            result.cancel(true);
            Thread.currentThread().interrupt();
            throw abandoned(running, "interrupted while waiting", e);
        } catch (CancellationException e) {
            throw abandoned(running, "the client was closed", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                // Make the stack trace show the caller, not the thread that read the response.
                failure.fillInStackTrace();
                throw failure;
            }
            throw new IllegalStateException("a call failed", e.getCause());
        }
    }

    /**
     * Sleeps between retries. An interrupt, or closing the client, ends the sleep with an {@link UnreachableException}.
     */
    void pause(Duration pause) {
        CompletableFuture<Boolean> passed = new CompletableFuture<>();
        transport.after(pause, () -> passed.complete(true));
        boolean unused = await(running -> passed);
    }

    private static BlockDbClientException abandoned(CancellableOperation running, String why, Exception cause) {
        ApiRequest write = running.write();
        UnreachableException abandoned = new UnreachableException(why, cause);
        return write == null ? abandoned : OutcomeUnknownException.of(write, abandoned);
    }

    boolean isClosed() {
        return closed;
    }

    void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
    }

    /** Cancels operations in progress, closes the connections, and rejects new operations. */
    void close() {
        closed = true;
        inFlight.values().forEach(operation -> operation.cancel(true));
        if (socketPool != null) {
            socketPool.close();
        }
        HttpClientCloser.of(transport.http());
    }
}
