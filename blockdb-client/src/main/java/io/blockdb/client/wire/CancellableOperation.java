package io.blockdb.client.wire;

import java.net.URI;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one operation. They follow one another, and can be cancelled together.
 *
 * <p>Threading: any thread.
 */
public final class CancellableOperation {
    private final ApiConnection connection;
    private final Transport transport;
    private volatile @Nullable ApiRequest write;
    private volatile @Nullable CompletableFuture<?> exchange;
    private volatile boolean cancelled;

    /** An operation that has sent nothing yet. */
    public CancellableOperation(ApiConnection connection) {
        this(connection, connection.transport());
    }

    /** An operation whose requests go another way than the connection's usual one. */
    public CancellableOperation(ApiConnection connection, Transport transport) {
        this.connection = connection;
        this.transport = transport;
    }

    /** Sends a call, and repeats it if that is safe and useful. The future fails with a {@link CallException}. */
    public <T> CompletableFuture<T> send(ApiCall<T> call) {
        if (call.request().writes()) {
            write = call.request();
        }
        return new RetryingCall<>(this, connection, call).start();
    }

    /** The last request that writes, or null if there was none. */
    public @Nullable ApiRequest write() {
        return write;
    }

    /** Ends the present attempt, and allows no further one. */
    public void cancel() {
        cancelled = true;
        CompletableFuture<?> present = exchange;
        if (present != null) {
            present.cancel(true);
        }
    }

    URI server() {
        return connection.server();
    }

    Transport transport() {
        return transport;
    }

    /** Makes one attempt. */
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
