package io.blockdb.server.feed;

/**
 * The change stream's statistics. Counters run from the server's start.
 *
 * @param watchers the current number of watchers
 * @param behind the number of watchers that are still catching up
 * @param queuedBytes the memory used by buffered events
 * @param events the number of events delivered to watchers' buffers
 * @param fellBehind how often a live watcher fell behind because its buffer was full
 * @param cut the number of streams that the server has terminated, because the client read nothing or for another
 *     reason
 */
record FeedStats(int watchers, int behind, long queuedBytes, long events, long fellBehind, long cut) {}
