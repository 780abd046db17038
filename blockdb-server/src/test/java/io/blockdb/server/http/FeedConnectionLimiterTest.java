package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.net.RequestLimits;
import io.blockdb.server.net.WriteResponseExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Uses Jetty without sockets, with more feeds being opened than there are threads. */
@Timeout(300)
class FeedConnectionLimiterTest {
    private static final long PATIENCE_SECONDS = 180;
    private static final int THREADS = 8;
    private static final int FEEDS = 3 * THREADS;
    private static final String WATCH = "GET " + TablePaths.WATCH + " HTTP/1.1\r\nHost: x\r\n";

    /** Counts the requests that have taken a place. */
    private final CountDownLatch placed = new CountDownLatch(FEEDS);

    private final CountDownLatch release = new CountDownLatch(1);
    private final QueuedThreadPool threads = new QueuedThreadPool(THREADS);
    private final Server server = new Server(threads);
    private final LocalConnector connector = new LocalConnector(server);
    private final FeedConnectionLimiter places = new FeedConnectionLimiter(
            1_000, new RequestLimits(ServerConfig.of(Map.of("limits.watchers_per_address", Integer.toString(FEEDS)))));

    /** Opening a feed takes until the test allows it. */
    @BeforeEach
    void start() throws Exception {
        connector.setIdleTimeout(0);
        server.addConnector(connector);
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws InterruptedException {
                boolean feed = TablePaths.WATCH.equals(Request.getPathInContext(request));
                response.setStatus(!feed || release.await(PATIENCE_SECONDS, TimeUnit.SECONDS) ? 200 : 500);
                callback.succeeded();
                return true;
            }
        });
        server.insertHandler(places.handler(new WriteResponseExecutor(threads, 2)));
        server.insertHandler(new Handler.Wrapper() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                boolean handled = super.handle(request, response, callback);
                placed.countDown();
                return handled;
            }
        });
        server.start();
    }

    @AfterEach
    void stop() throws Exception {
        release.countDown();
        server.stop();
    }

    @Test
    void feedsThatAreBeingOpenedDelayNobodyElse() throws Exception {
        List<LocalConnector.LocalEndPoint> feeds = new ArrayList<>();
        for (int i = 0; i < FEEDS; i++) {
            feeds.add(connector.executeRequest(WATCH + "\r\n"));
        }
        assertTrue(placed.await(PATIENCE_SECONDS, TimeUnit.SECONDS));
        String health = connector.getResponse(
                "GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n", PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertTrue(health.startsWith("HTTP/1.1 200"), health);

        // All places are taken, although no feed is open yet.
        String refused = connector.getResponse(WATCH + "\r\n", PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertTrue(refused.startsWith("HTTP/1.1 429"), refused);
        assertTrue(refused.contains("Retry-After: 5\r\n"), refused);
        assertTrue(refused.contains("limits.watchers_per_address"), refused);
        String browser =
                connector.getResponse(WATCH + "Accept: text/event-stream\r\n\r\n", PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertTrue(browser.startsWith("HTTP/1.1 200"), browser);
        assertTrue(browser.contains("retry: 5000\n\nevent: error\n"), browser);
        assertEquals(2, places.refused());

        release.countDown();
        for (LocalConnector.LocalEndPoint feed : feeds) {
            String opened = feed.getResponse(false, PATIENCE_SECONDS, TimeUnit.SECONDS);
            assertTrue(opened.startsWith("HTTP/1.1 200"), opened);
        }
    }
}
