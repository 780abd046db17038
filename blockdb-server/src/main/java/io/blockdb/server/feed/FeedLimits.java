package io.blockdb.server.feed;

import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import java.time.Duration;

/**
 * The resource limits and timeouts of the change stream.
 *
 * @param watchers the maximum number of watchers; further ones are rejected
 * @param bytesPerWatcher the maximum number of bytes buffered for one watcher; a larger event is buffered alone
 * @param bytes the maximum number of bytes buffered for all watchers; a larger event is buffered alone. An event shared
 *     by several watchers counts once
 * @param heartbeat the idle time after which a watcher is sent a heartbeat
 * @param stall the time after which a watcher that reads nothing is disconnected
 * @param renewal the interval at which watchers' credentials and permissions are checked again
 * @param workers the size of each of the two thread pools, for catch-up reading and for sending
 */
public record FeedLimits(
        int watchers,
        int bytesPerWatcher,
        long bytes,
        Duration heartbeat,
        Duration stall,
        Duration renewal,
        int workers) {
    private static final long BYTES_LEAST = 16L << 20;
    private static final long BYTES_MOST = 64L << 20;
    private static final int PART_OF_HEAP = 16;
    private static final Duration STALL = Duration.ofSeconds(10);
    private static final Duration RENEWAL = Duration.ofSeconds(5);
    private static final int WORKERS = 2;

    /**
     * Returns the limits from the server's settings. The total buffer size is a sixteenth of the maximum heap size,
     * between 16 and 64 MiB.
     */
    public static FeedLimits of(ServerConfig config) {
        long bytes =
                Math.max(BYTES_LEAST, Math.min(BYTES_MOST, Runtime.getRuntime().maxMemory() / PART_OF_HEAP));
        return new FeedLimits(
                config.get(LimitSettings.WATCHERS),
                config.get(LimitSettings.WATCH_BACKLOG),
                bytes,
                config.get(LimitSettings.WATCH_HEARTBEAT),
                STALL,
                RENEWAL,
                WORKERS);
    }
}
