package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.db.LedgerFeed;
import io.blockdb.server.feed.WatchRefusedException.Reason;
import java.io.IOException;

/**
 * Checks whether a change stream can resume from a watcher's last position. The ledger must be the same, must reach
 * that position, and must have the same block before it. Otherwise the ledger has lost entries that the watcher
 * received, for example because an older backup was restored, and resuming would hide that.
 */
final class ResumeCheck {
    private ResumeCheck() {}

    /**
     * Checks that an event id denotes a position in this ledger's history.
     *
     * @throws WatchRefusedException if the watcher cannot resume there
     */
    static void check(LedgerFeed feed, EventId id) throws WatchRefusedException, IOException {
        LedgerId ledger = feed.ledgerId();
        if (ledger == null || !ledger.equals(id.ledger())) {
            throw new WatchRefusedException(
                    Reason.OTHER_LEDGER,
                    "the event id belongs to ledger " + id.ledger() + ", but this server keeps ledger " + ledger
                            + ": start a new watch, without Last-Event-ID");
        }
        long entries = feed.entries();
        if (id.next() > entries) {
            throw new WatchRefusedException(
                    Reason.BEYOND_THE_END,
                    "the event id says that entries up to sequence " + (id.next() - 1)
                            + " were sent, but this server's ledger ends before sequence " + entries
                            + ": it was restored from an older copy, or lags behind."
                            + " Start a new watch to continue with what it has");
        }
        if (id.next() > 0 && EventId.shortHash(feed.blockHash(id.next() - 1)) != id.block()) {
            throw new WatchRefusedException(
                    Reason.OTHER_HISTORY,
                    "the entry with sequence " + (id.next() - 1) + " is in another block than when it was sent:"
                            + " the server's ledger was restored from an older copy and then continued differently."
                            + " Compare checkpoints, and start a new watch to continue with what it has");
        }
    }
}
