package io.blockdb.server.feed;

import io.blockdb.base.DaemonThreads;
import io.blockdb.base.LedgerId;
import io.blockdb.db.LedgerFeed;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * The {@link Feeder} of an unsharded server. The {@link CatchUpFeeder} serves lagging watchers, and the
 * {@link FeedDispatcher} those that have caught up.
 */
final class LedgerFeeder implements Feeder {
    private final FeedSource source;
    private final CatchUpFeeder catchUp;
    private final FeedDispatcher dispatcher;
    private final Thread thread;

    LedgerFeeder(FeedSource source, FeedContext host) {
        this.source = source;
        this.dispatcher = new FeedDispatcher(source, host.senders(), host.events(), host.behind(), host.tick());
        this.catchUp = new CatchUpFeeder(source, host.workers(), host.events(), dispatcher::join, host.cutter());
        this.thread = DaemonThreads.start("feed", dispatcher);
    }

    @Override
    public Consumer<Watcher> open(WatchParameters request) throws WatchRefusedException, IOException {
        LedgerFeed feed = source.now();
        LedgerId ledger = feed == null ? null : feed.ledgerId();
        if (feed == null || ledger == null) {
            throw WatchRefusedException.notOpen();
        }
        EventId start = start(request, feed, ledger);
        return watcher -> {
            watcher.advanceTo(start.next(), start.block());
            watcher.setKnown(feed);
            watcher.open(start.toString());
        };
    }

    private static EventId start(WatchParameters request, LedgerFeed feed, LedgerId ledger)
            throws WatchRefusedException, IOException {
        String last = request.lastEventId();
        if (last != null) {
            EventId id = EventId.parse(last);
            if (id == null) {
                throw WatchRefusedException.malformedId();
            }
            ResumeCheck.check(feed, id);
            return id;
        }
        long entries = feed.entries();
        if (request.from() > entries) {
            throw WatchRefusedException.noEntry(request.from(), entries);
        }
        FeedPosition start = FeedPosition.before(feed, request.from() < 0 ? entries : request.from());
        return new EventId(ledger, start.next(), start.block());
    }

    @Override
    public void feed(Watcher watcher) {
        catchUp.feed(watcher);
    }

    @Override
    public void heartbeat(Watcher watcher) {
        EventId position = dispatcher.positionOf(watcher);
        watcher.heartbeat(position == null ? null : position.toString());
    }

    @Override
    public void leave(Watcher watcher) {
        dispatcher.leave(watcher);
    }

    @Override
    public void close() {
        dispatcher.stop();
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
