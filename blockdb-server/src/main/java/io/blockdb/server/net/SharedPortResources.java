package io.blockdb.server.net;

import io.blockdb.server.config.LoggingSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.metrics.Metrics;
import java.util.concurrent.Executor;
import org.eclipse.jetty.util.VirtualThreads;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * What HTTP and gRPC share, because they use one port.
 *
 * @param pool the threads of the port; the HTTP server starts and stops them
 * @param limits counts the requests in progress
 * @param log records the requests that have ended
 * @param proxies finds the address of a request's client
 */
public record SharedPortResources(QueuedThreadPool pool, RequestLimits limits, RequestLog log, TrustedProxies proxies) {
    private static final int THREADS_MIN = 8;

    /** Uses one virtual thread for each request if the JDK has them. Slow clients then occupy no platform thread. */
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

    /** Runs tasks that may block. */
    public Executor threads() {
        Executor virtual = pool.getVirtualThreadsExecutor();
        return virtual == null ? pool : virtual;
    }
}
