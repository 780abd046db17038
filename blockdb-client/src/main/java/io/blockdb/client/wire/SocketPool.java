package io.blockdb.client.wire;

import io.blockdb.base.DaemonThreads;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Opens the sockets of waiting calls, and keeps them between calls. It closes those that stay idle, so a client that
 * nobody closes leaves nothing open.
 *
 * <p>Threading: any thread.
 */
public final class SocketPool {
    /** Shorter than the time after which servers and proxies usually drop an idle connection. */
    private static final Duration IDLE_MAX = Duration.ofSeconds(20);

    private final HttpSocket.Options options;
    private final long idleNanos;

    // ---- Guarded by this.

    /** For each server, the most recently used socket comes first. */
    private final Map<URI, Deque<IdleSocket>> idle = new HashMap<>();

    private boolean sweepDue;
    private boolean closed;

    private record IdleSocket(HttpSocket socket, long since) {}

    public SocketPool(HttpSocket.Options options) {
        this(options, IDLE_MAX);
    }

    public SocketPool(HttpSocket.Options options, Duration idleMax) {
        this.options = options;
        this.idleNanos = idleMax.toNanos();
    }

    /** Whether the JVM's settings name no proxy for any of the servers. Only {@code java.net.http} can use a proxy. */
    public static boolean canReach(List<URI> servers) {
        ProxySelector proxies = ProxySelector.getDefault();
        return proxies == null
                || servers.stream()
                        .flatMap(server -> proxies.select(server).stream())
                        .noneMatch(proxy -> proxy.type() == Proxy.Type.HTTP);
    }

    /** An idle socket that is still open, or null. */
    @Nullable
    public HttpSocket take(URI server) {
        for (IdleSocket next; (next = newest(server)) != null; next.socket().close()) {
            if (System.nanoTime() - next.since() < idleNanos && next.socket().isQuiet()) {
                return next.socket();
            }
        }
        return null;
    }

    private synchronized @Nullable IdleSocket newest(URI server) {
        Deque<IdleSocket> sockets = idle.get(server);
        return sockets == null ? null : sockets.pollFirst();
    }

    /**
     * Connects in a new thread, because nothing can end the lookup of a name. Cancelling the future closes the socket.
     */
    public CompletableFuture<HttpSocket> open(URI server) {
        SocketChannel channel;
        try {
            channel = SocketChannel.open();
        } catch (IOException e) {
            return CompletableFuture.failedFuture(HttpSocket.notConnected(e));
        }
        CompletableFuture<HttpSocket> opened = new CompletableFuture<>();
        CompletableFuture<?> unused = opened.whenComplete((socket, failure) -> {
            if (failure != null) {
                HttpSocket.close(channel);
            }
        });
        DaemonThreads.start("blockdb-client-connect", () -> {
            try {
                opened.complete(HttpSocket.connect(channel, server, options));
            } catch (IOException | RuntimeException e) {
                opened.completeExceptionally(e);
            }
        });
        return opened;
    }

    /** Keeps a socket for the next call, or closes it. */
    public synchronized void keep(URI server, HttpSocket socket) {
        if (closed || !socket.isReusable()) {
            socket.close();
            return;
        }
        idle.computeIfAbsent(server, unused -> new ArrayDeque<>()).addFirst(new IdleSocket(socket, System.nanoTime()));
        sweepLater();
    }

    private void sweepLater() {
        if (!sweepDue) {
            sweepDue = true;
            CompletableFuture.delayedExecutor(idleNanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(this::sweep);
        }
    }

    private synchronized void sweep() {
        sweepDue = false;
        for (Deque<IdleSocket> sockets : idle.values()) {
            while (!sockets.isEmpty()
                    && (closed || System.nanoTime() - sockets.getLast().since() >= idleNanos)) {
                sockets.removeLast().socket().close();
            }
            if (!sockets.isEmpty()) {
                sweepLater();
            }
        }
    }

    /** Closes the idle sockets now, and the others when they come back. */
    public synchronized void close() {
        closed = true;
        sweep();
    }
}
