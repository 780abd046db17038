package io.blockdb.client.wire;

import java.net.URI;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the consecutive API calls that make up one client operation, and lets another thread cancel them as a whole.
 *
 * <p>Thread-safe.
 */
public final class CancellableOperation {
    private final ApiConnection connection;
    private final Transport transport;
    private volatile @Nullable ApiRequest write;
    private volatile @Nullable CompletableFuture<?> exchange;
    private volatile boolean cancelled;

    /** Creates an operation that uses the connection's transport. */
    public CancellableOperation(ApiConnection connection) {
        this(connection, connection.transport());
    }

    /** Creates an operation that sends its requests through another transport than the connection's. */
    public CancellableOperation(ApiConnection connection, Transport transport) {
        this.connection = connection;
        this.transport = transport;
    }

    /** Sends a call, and retries it if that is safe and may help. The future fails with a {@link CallException}. */
    public <T> CompletableFuture<T> send(ApiCall<T> call) {
        if (call.request().writes()) {
            write = call.request();
        }
        return new RetryingCall<>(this, connection, call).start();
    }

    /** Returns the last write request that this operation has started, or null if it has only read. */
    public @Nullable ApiRequest write() {
        return write;
    }

    /** Aborts the current attempt, and prevents any further ones. */
    public void cancel() {
        cancelled = true;
        CompletableFuture<?> current = exchange;
        if (current != null) {
            current.cancel(true);
        }
    }

    URI server() {
        return connection.server();
    }

    Transport transport() {
        return transport;
    }

    /**
     * Sends a request once, so that {@link #cancel} can abort it.
     *
     * @throws CancellationException if the operation is already cancelled
     */
    CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, @Nullable String token) {
        if (cancelled) {
            throw new CancellationException();
        }
        CompletableFuture<ApiResponse> begun = transport().exchange(server, request, token);
        exchange = begun;
        if (cancelled) {
            begun.cancel(true);
        }
        return begun;
    }
}
