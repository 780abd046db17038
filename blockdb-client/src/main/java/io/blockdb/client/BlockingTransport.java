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
 * Performs the HTTP exchanges of one blocking operation on the thread that waits for it, using pooled sockets. This
 * avoids {@code java.net.http}, which passes each request between threads and takes several times the CPU time.
 *
 * <p>Threading: only the waiting thread calls {@link #workUntil}. The other methods are thread-safe.
 */
final class BlockingTransport implements Transport {
    private final HttpTransport settings;
    private final SocketPool socketPool;
    private final BlockingQueue<Runnable> work = new LinkedBlockingQueue<>();

    BlockingTransport(HttpTransport settings, SocketPool socketPool) {
        this.settings = settings;
        this.socketPool = socketPool;
    }

    /**
     * Runs queued exchanges on the calling thread until {@code result} is complete. After an interrupt, the caller must
     * cancel the operation.
     */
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

    /**
     * One attempt to send a request and read its response. If the attempt times out, is cancelled or fails, its socket
     * is closed.
     */
    private final class Exchange {
        private final URI server;
        private final ApiRequest request;
        private final @Nullable String token;
        private final CompletableFuture<ApiResponse> read = new CompletableFuture<>();

        /**
         * The socket that this exchange is using, or null. Cleared before the socket returns to the pool, so that a
         * late timeout cannot close it during another call.
         */
        private final AtomicReference<@Nullable HttpSocket> activeSocket = new AtomicReference<>();

        Exchange(URI server, ApiRequest request, @Nullable String token) {
            this.server = server;
            this.request = request;
            this.token = token;
        }

        void begin() {
            CompletableFuture<?> unused = read.whenComplete((response, failure) -> closeActiveSocket());
            HttpSocket idle = socketPool.take(server);
            if (idle != null) {
                useSocket(idle);
                send();
                return;
            }
            CompletableFuture<HttpSocket> opening = socketPool.open(server);
            CompletableFuture<?> unusedOpened = opening.whenComplete((socket, failure) -> {
                if (failure == null) {
                    useSocket(socket);
                    work.add(this::send);
                } else {
                    work.add(() -> read.completeExceptionally(failure));
                }
            });
            CompletableFuture<?> unusedEnded = read.whenComplete((response, failure) -> opening.cancel(true));
        }

        private void useSocket(HttpSocket socket) {
            activeSocket.set(socket);
            if (read.isDone()) {
                closeActiveSocket();
            }
        }

        private void closeActiveSocket() {
            HttpSocket socket = activeSocket.getAndSet(null);
            if (socket != null) {
                socket.close();
            }
        }

        private void send() {
            HttpSocket socket = activeSocket.get();
            if (socket == null) {
                return;
            }
            try {
                ApiResponse response = socket.exchange(request, token);
                if (activeSocket.compareAndSet(socket, null)) {
                    socketPool.keep(server, socket);
                }
                read.complete(response);
            } catch (IOException | RuntimeException e) {
                // An interrupt is not the server's failure, so it must not cause a retry. It ends the whole operation.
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
