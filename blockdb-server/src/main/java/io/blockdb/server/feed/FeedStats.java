package io.blockdb.server.feed;

/**
 * The statistics of the feed.
 *
 * @param watchers current number of watchers
 * @param behind watchers that are still receiving earlier entries
 * @param queuedBytes memory for events that wait to be sent
 * @param events events handed to watchers since the start
 * @param fellBehind how often a watcher that was up to date fell behind because its buffer was full
 * @param cut watchers cut since the start, because they read nothing or for another reason
 */
record FeedStats(int watchers, int behind, long queuedBytes, long events, long fellBehind, long cut) {}
