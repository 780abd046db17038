package io.blockdb.server.feed;

import java.io.IOException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * Puts entries into the buffers of watchers. The {@link Feed} looks after their connections, limits and rights.
 *
 * <p>Threading: any thread, except for {@link #heartbeat}.
 */
interface Feeder {
    /**
     * What a feeder uses of its feed.
     *
     * @param workers threads for tasks that wait only for the disk
     * @param senders threads that help to send
     * @param events counts the events handed to watchers
     * @param tick the feeder runs it several times a second
     */
    record FeedContext(
            ScheduledThreadPoolExecutor workers,
            ScheduledThreadPoolExecutor senders,
            LongAdder events,
            FeedDispatcher.LagListener behind,
            CatchUpFeeder.StreamTerminator cutter,
            Runnable tick) {}

    /** Finds out where a watch starts. The result puts its watcher there, and gives it the opening of the stream. */
    Consumer<Watcher> open(WatchParameters request) throws WatchRefusedException, IOException;

    /** Continues to feed a watcher that is new or behind. */
    void feed(Watcher watcher);

    /** Adds a heartbeat to the buffer of a watcher. Only the tick may call this. */
    void heartbeat(Watcher watcher);

    /** Forgets a watcher that has gone. */
    void leave(Watcher watcher);

    /** Stops its threads. */
    void close();
}
