package io.blockdb.server.feed;

import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import java.time.Duration;

/**
 * The limits of the feed.
 *
 * @param watchers maximum number of watchers; further ones are refused
 * @param bytesPerWatcher maximum bytes buffered for one watcher; a longer event is buffered alone
 * @param bytes maximum bytes buffered for all watchers; a longer event is buffered alone. An event that several
 *     watchers wait for counts once
 * @param heartbeat time without an event after which a watcher gets a heartbeat
 * @param stall time after which a watcher that does not read is cut
 * @param renewal interval at which the rights of watchers are checked again
 * @param workers number of threads that read for watchers that are behind, and also of those that help to send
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

    /** The limits from the settings. The total number of bytes depends on the maximum heap size. */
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
