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
public final class Errand {
    private final Connection connection;
    private final Transport transport;
    private volatile @Nullable Request write;
    private volatile @Nullable CompletableFuture<?> exchange;
    private volatile boolean cancelled;

    /** An errand that has sent nothing yet. */
    public Errand(Connection connection) {
        this(connection, connection.transport());
    }

    /** An errand whose requests go another way than the connection's usual one. */
    public Errand(Connection connection, Transport transport) {
        this.connection = connection;
        this.transport = transport;
    }

    /** Sends a call, and repeats it if that is safe and useful. The future fails with a {@link CallException}. */
    public <T> CompletableFuture<T> send(Call<T> call) {
        if (call.request().writes()) {
            write = call.request();
        }
        return new Attempts<>(this, connection, call).start();
    }

    /** The last request that writes, or null if there was none. */
    public @Nullable Request write() {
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
    CompletableFuture<Answer> exchange(URI server, Request request, @Nullable String token) {
        if (cancelled) {
            throw new CancellationException();
        }
        CompletableFuture<Answer> begun = transport().exchange(server, request, token);
        exchange = begun;
        if (cancelled) {
            begun.cancel(true);
        }
        return begun;
    }
}
