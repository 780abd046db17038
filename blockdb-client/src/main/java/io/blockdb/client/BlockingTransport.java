package io.blockdb.client;

import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.ApiResponse;
import io.blockdb.client.wire.HttpSocket;
import io.blockdb.client.wire.SocketPool;
import io.blockdb.client.wire.Transport;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Carries the requests of one operation in the thread that waits for it. {@code java.net.http} hands each request from
 * thread to thread, and takes several times the processor time.
 *
 * <p>Threading: one thread calls {@link #workUntil}, and any thread the other methods.
 */
final class BlockingTransport implements Transport {
    private final HttpTransport settings;
    private final SocketPool socketPool;
    private final BlockingQueue<Runnable> work = new LinkedBlockingQueue<>();

    BlockingTransport(HttpTransport settings, SocketPool socketPool) {
        this.settings = settings;
        this.socketPool = socketPool;
    }

    /** Makes the operation's exchanges until it has ended. After an interrupt, the caller must cancel the operation. */
    void workUntil(CompletableFuture<?> result) throws InterruptedException {
        CompletableFuture<?> unused = result.whenComplete((value, failure) -> work.add(() -> {}));
        while (!result.isDone()) {
            work.take().run();
        }
    }

    @Override
    public CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, @Nullable String token) {
        Exchange exchange = new Exchange(server, request, token);
        work.add(exchange::begin);
        return settings.limited(exchange.read, server, request);
    }

    /** One attempt. When its future fails, because of a timeout or because it is cancelled, its socket is closed. */
    private final class Exchange {
        private final URI server;
        private final ApiRequest request;
        private final @Nullable String token;
        private final CompletableFuture<ApiResponse> read = new CompletableFuture<>();

        /** Empty again when the socket may carry another call, so that a late timeout does not close it. */
        private final AtomicReference<@Nullable HttpSocket> held = new AtomicReference<>();

        Exchange(URI server, ApiRequest request, @Nullable String token) {
            this.server = server;
            this.request = request;
            this.token = token;
        }

        void begin() {
            CompletableFuture<?> unused = read.whenComplete((response, failure) -> closeHeld());
            HttpSocket idle = socketPool.take(server);
            if (idle != null) {
                hold(idle);
                send();
                return;
            }
            CompletableFuture<HttpSocket> opening = socketPool.open(server);
            CompletableFuture<?> unusedOpened = opening.whenComplete((socket, failure) -> {
                if (failure == null) {
                    hold(socket);
                    work.add(this::send);
                } else {
                    work.add(() -> read.completeExceptionally(failure));
                }
            });
            CompletableFuture<?> unusedEnded = read.whenComplete((response, failure) -> opening.cancel(true));
        }

        private void hold(HttpSocket socket) {
            held.set(socket);
            if (read.isDone()) {
                closeHeld();
            }
        }

        private void closeHeld() {
            HttpSocket socket = held.getAndSet(null);
            if (socket != null) {
                socket.close();
            }
        }

        private void send() {
            HttpSocket socket = held.get();
            if (socket == null) {
                return;
            }
            try {
                ApiResponse response = socket.exchange(request, token);
                if (held.compareAndSet(socket, null)) {
                    socketPool.keep(server, socket);
                }
                read.complete(response);
            } catch (IOException | RuntimeException e) {
                // An interrupt is no failure of the server. It ends the whole operation.
                if (!Thread.currentThread().isInterrupted()) {
                    read.completeExceptionally(e);
                }
            }
        }
    }

    @Override
    public @Nullable String token() {
        return settings.token();
    }

    @Override
    public RetryPolicy retryPolicy() {
        return settings.retryPolicy();
    }

    @Override
    public void after(Duration pause, Runnable attempt) {
        settings.after(pause, attempt);
    }

    @Override
    public String newIdempotencyKey() {
        return settings.newIdempotencyKey();
    }
}
