package io.blockdb.server.feed;

import java.io.IOException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * Reads entries from one ledger or from all shards, and delivers them to the watchers' buffers. The {@link Feed}
 * handles the watchers' connections, limits and permissions.
 *
 * <p>Threading: thread-safe, except for {@link #heartbeat}.
 */
interface Feeder {
    /**
     * The threads and callbacks that the {@link Feed} provides to its feeder.
     *
     * @param workers the pool for tasks that block only on the disk
     * @param senders the pool that flushes watchers' buffers
     * @param events counts the events delivered to watchers' buffers
     * @param behind takes over watchers that have fallen behind
     * @param cutter terminates a watcher's stream with an error
     * @param tick periodic maintenance, which the feeder must run several times a second
     */
    record FeedContext(
            ScheduledThreadPoolExecutor workers,
            ScheduledThreadPoolExecutor senders,
            LongAdder events,
            FeedDispatcher.LagListener behind,
            CatchUpFeeder.StreamTerminator cutter,
            Runnable tick) {}

    /**
     * Resolves and validates the starting position of a watch. The returned action moves a new watcher to that
     * position, and buffers the stream's opening message.
     */
    Consumer<Watcher> open(WatchParameters request) throws WatchRefusedException, IOException;

    /** Schedules catch-up reading for a watcher that is new or has fallen behind. */
    void feed(Watcher watcher);

    /** Adds a heartbeat to a watcher's buffer. Must be called only from {@link FeedContext#tick}. */
    void heartbeat(Watcher watcher);

    /** Unregisters a closed watcher. */
    void leave(Watcher watcher);

    /** Stops the feeder's threads. */
    void close();
}
