package io.blockdb.server.feed;

import io.blockdb.service.MemoryBudget;

/** Starts feeds for tests that have no whole server. */
public final class Feeds {
    private Feeds() {}

    /** The feed of one ledger. It must be closed before the database. */
    public static Feed of(FeedSource source, FeedLimits limits) {
        return new Feed(limits, MemoryBudget.ofHeap(), host -> new LedgerFeeder(source, host));
    }
}
