package io.blockdb.server.http;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;

/**
 * Closes connections on which the headers of a request do not arrive in time. Jetty's idle timeout is not enough,
 * because every byte resets it: a client could keep a connection open forever by sending a byte now and then (the
 * Slowloris attack).
 *
 * <p>Threading: thread-safe.
 */
final class HeaderDeadline extends AbstractLifeCycle {
    private static final long CHECK_INTERVAL_SECONDS = 1;

    private final long limitNanos;
    private final Set<KeyPathConnectionFactory.KeyPathConnection> open = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorScheduler scheduler = new ScheduledExecutorScheduler("blockdb-http-headers", true);

    HeaderDeadline(Duration limit) {
        this.limitNanos = limit.toNanos();
    }

    void opened(KeyPathConnectionFactory.KeyPathConnection connection) {
        open.add(connection);
    }

    void closed(KeyPathConnectionFactory.KeyPathConnection connection) {
        open.remove(connection);
    }

    /** Returns a Jetty handler that cancels a connection's header deadline once a request's headers are complete. */
    Handler.Singleton handler() {
        return new Handler.Wrapper() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                if (request.getConnectionMetaData().getConnection()
                        instanceof KeyPathConnectionFactory.KeyPathConnection connection) {
                    connection.headerCame();
                }
                return super.handle(request, response, callback);
            }
        };
    }

    @Override
    protected void doStart() throws Exception {
        scheduler.start();
        scheduler.schedule(this::checkTimeouts, CHECK_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    protected void doStop() throws Exception {
        scheduler.stop();
    }

    private void checkTimeouts() {
        long now = System.nanoTime();
        for (KeyPathConnectionFactory.KeyPathConnection connection : open) {
            if (connection.headerIsLate(now, limitNanos)) {
                connection.getEndPoint().close();
            }
        }
        scheduler.schedule(this::checkTimeouts, CHECK_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }
}
