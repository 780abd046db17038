/**
 * The live feed sends every published entry to the watchers of its key, a prefix or its table. The ledger itself is the
 * feed: a watcher that fell behind or reconnects gets what it missed from there. This package does not depend on HTTP:
 * events are bytes that are written to an {@link io.blockdb.server.feed.EventSink}.
 */
@NullMarked
package io.blockdb.server.feed;

import org.jspecify.annotations.NullMarked;
