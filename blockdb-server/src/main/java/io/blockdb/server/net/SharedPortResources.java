package io.blockdb.server.net;

import io.blockdb.server.config.LoggingSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.metrics.Metrics;
import java.util.concurrent.Executor;
import org.eclipse.jetty.util.VirtualThreads;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * The resources that HTTP and gRPC share, because they use the same port.
 *
 * @param pool the port's thread pool, which the HTTP server starts and stops
 * @param limits limits the concurrent requests
 * @param log records completed requests
 * @param proxies determines the address of a request's client
 */
public record SharedPortResources(QueuedThreadPool pool, RequestLimits limits, RequestLog log, TrustedProxies proxies) {
    private static final int THREADS_MIN = 8;

    /**
     * Creates the resources from the server's settings. Requests run on virtual threads if the JDK has them, so that
     * slow clients occupy no platform thread.
     */
    public static SharedPortResources of(ServerConfig config, Metrics metrics) {
        QueuedThreadPool pool = new QueuedThreadPool(config.get(ServerSettings.THREADS_MAX), THREADS_MIN);
        pool.setName("blockdb-http");
        if (VirtualThreads.areSupported()) {
            pool.setVirtualThreadsExecutor(VirtualThreads.getDefaultVirtualThreadsExecutor());
        }
        RequestLimits limits = new RequestLimits(config);
        metrics.gauge("blockdb_http_requests_in_flight", "Requests in progress.", limits::inFlight);
        return new SharedPortResources(
                pool,
                limits,
                new RequestLog(metrics, config.get(LoggingSettings.SLOW_REQUEST)),
                new TrustedProxies(config.get(ServerSettings.TRUSTED_PROXIES)));
    }

    /** Returns the executor for tasks that may block: virtual threads if available, and otherwise the pool. */
    public Executor threads() {
        Executor virtual = pool.getVirtualThreadsExecutor();
        return virtual == null ? pool : virtual;
    }
}
