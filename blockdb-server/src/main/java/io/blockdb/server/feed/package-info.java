/**
 * The change stream, which sends every published entry to the watchers of its key, key prefix or table. The ledger
 * itself serves as the backlog: a watcher that falls behind or reconnects reads what it missed from there.
 *
 * <p>{@code Feed} accepts watchers, and enforces their limits and permissions. Each {@code Watcher} has a position and
 * a bounded send buffer, which a {@code Feeder} fills:
 *
 * <ul>
 *   <li>With one ledger, {@code CatchUpFeeder} reads the backlog for lagging watchers, and {@code FeedDispatcher} fans
 *       out each new block to the <i>live</i> watchers, which have caught up.
 *   <li>With shards, {@code ShardFeeder} does the same through {@code ShardCatchUpStep} and
 *       {@code ShardTailDispatcher}. It reads from any replica through {@code ShardSource}, and merges the shards by
 *       block timestamp.
 * </ul>
 *
 * <p>This package does not depend on HTTP. An {@code EventFormat} encodes the events, and the bytes are written to an
 * {@link io.blockdb.server.feed.EventSink}.
 */
@NullMarked
package io.blockdb.server.feed;

import org.jspecify.annotations.NullMarked;
