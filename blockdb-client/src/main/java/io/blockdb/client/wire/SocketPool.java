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
 * The connection pool for blocking calls. It closes sockets that stay idle, so a client that is never closed leaks no
 * connections.
 *
 * <p>Thread-safe.
 */
public final class SocketPool {
    /** How long an idle socket may be reused. This is shorter than the usual idle timeout of servers and proxies. */
    private static final Duration IDLE_MAX = Duration.ofSeconds(20);

    private final HttpSocket.Options options;
    private final long idleNanos;

    // ---- Guarded by this.

    /** The idle sockets of each server, most recently used first. */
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

    /**
     * Returns whether this pool can be used: the JVM's settings name no HTTP proxy for any of the servers. Only
     * {@code java.net.http} supports proxies.
     */
    public static boolean canReach(List<URI> servers) {
        ProxySelector proxies = ProxySelector.getDefault();
        return proxies == null
                || servers.stream()
                        .flatMap(server -> proxies.select(server).stream())
                        .noneMatch(proxy -> proxy.type() == Proxy.Type.HTTP);
    }

    /**
     * Removes and returns the most recently used idle socket to a server that is still usable, or null if there is
     * none.
     */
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
     * Opens a new connection to a server. It does so on a separate thread, because a DNS lookup cannot be interrupted.
     * Cancelling the future closes the socket.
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

    /** Returns a socket to the pool, or closes it if it cannot be reused or the pool is closed. */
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

    /** Closes the idle sockets now, and those in use when they are returned. */
    public synchronized void close() {
        closed = true;
        sweep();
    }
}
