package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.server.feed.WatchRefusedException.Reason;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The position of a watcher in each ledger that it watches.
 *
 * <p>Its event id has the three parts of an {@link EventId}: the XOR of the ledgers' ids, their sequence numbers with
 * dots between them, and the XOR of the hashes of their blocks. So a ledger adds only a few characters, and the id says
 * nothing about members.
 *
 * <p>Threading: only the current feeder of the watcher.
 */
final class WatchProgress {
    private static final Pattern ID =
            Pattern.compile("([0-9a-f]{32})-([0-9a-f]{1,15}(?:\\.[0-9a-f]{1,15}){0,63})-[0-9a-f]{16}");
    private static final int HEX = 16;

    private final List<WatchCursor> lanes;
    private final String ledgers;

    /** The position in one ledger. */
    static final class WatchCursor {
        final int shard;
        final LedgerId ledger;
        /** The end of the ledger when the watch began. */
        final FeedPosition began;

        private FeedPosition position;

        WatchCursor(int shard, LedgerId ledger, ShardSource.Start start) {
            this.shard = shard;
            this.ledger = ledger;
            this.began = start.end();
            this.position = start.position();
        }

        FeedPosition position() {
            return position;
        }

        /** Moves to a position, unless the lane is past it. */
        void advance(FeedPosition to) {
            if (to.next() > position.next()) {
                position = to;
            }
        }
    }

    /** @param lanes of one shard, or of all in their order */
    WatchProgress(List<WatchCursor> lanes) {
        this.lanes = lanes;
        this.ledgers = combined(lanes.stream().map(cursor -> cursor.ledger).toList());
    }

    private static String combined(List<LedgerId> ledgers) {
        byte[] all = new byte[LedgerId.LENGTH];
        for (LedgerId ledger : ledgers) {
            byte[] one = ledger.toBytes();
            for (int i = 0; i < all.length; i++) {
                all[i] ^= one[i];
            }
        }
        return HexFormat.of().formatHex(all);
    }

    /** For each watched ledger, the first entry that a request wants. {@link Long#MAX_VALUE} means new entries only. */
    static List<Long> wanted(WatchParameters request, List<LedgerId> ledgers) throws WatchRefusedException {
        if (request.lastEventId() == null) {
            return Collections.nCopies(ledgers.size(), request.from() < 0 ? Long.MAX_VALUE : request.from());
        }
        Matcher id = ID.matcher(request.lastEventId());
        if (!id.matches()) {
            throw WatchRefusedException.malformedId();
        }
        List<Long> sequences = Arrays.stream(id.group(2).split("\\.", -1))
                .map(hex -> Long.parseLong(hex, HEX))
                .toList();
        if (sequences.size() != ledgers.size() || !id.group(1).equals(combined(ledgers))) {
            throw new WatchRefusedException(
                    Reason.OTHER_LEDGER,
                    "the event id belongs to other ledgers than those of this watch: use the same cluster, key and ledger"
                            + " as before, or start a new watch, without Last-Event-ID");
        }
        return sequences;
    }

    /** As {@link ResumeCheck#check}: refuses a request unless this is where it has {@link #wanted} to start. */
    void check(WatchParameters request, List<Long> wanted) throws WatchRefusedException {
        String last = request.lastEventId();
        for (int i = 0; i < lanes.size(); i++) {
            WatchCursor cursor = lanes.get(i);
            if (last == null && request.from() > cursor.began.next()) {
                throw WatchRefusedException.noEntry(request.from(), cursor.began.next());
            }
            if (last != null && wanted.get(i) > cursor.began.next()) {
                throw new WatchRefusedException(
                        Reason.BEYOND_THE_END,
                        "the event id says that entries up to sequence " + (wanted.get(i) - 1)
                                + " were sent, but ledger "
                                + cursor.ledger + " ends before sequence " + cursor.began.next()
                                + ": it was restored from an older copy. Start a new watch to continue with what it has");
            }
        }
        if (last != null && !last.equals(id())) {
            throw new WatchRefusedException(
                    Reason.OTHER_HISTORY,
                    "the last entries that were sent are in other blocks now: the cluster was restored from an older copy"
                            + " and then continued differently."
                            + " Compare checkpoints, and start a new watch to continue with what it has");
        }
    }

    List<WatchCursor> cursors() {
        return lanes;
    }

    String id() {
        StringBuilder id = new StringBuilder(ledgers);
        char separator = '-';
        long blocks = 0;
        for (WatchCursor cursor : lanes) {
            id.append(separator).append(Long.toHexString(cursor.position.next()));
            separator = '.';
            blocks ^= cursor.position.block();
        }
        return id.append('-').append(HexFormat.of().toHexDigits(blocks)).toString();
    }

    /**
     * Hands an entry to the watcher, unless it has had it or may not see it.
     *
     * @param handed counts the event
     * @return false if the watcher's buffer is full; its position is unchanged then
     */
    boolean deliver(Watcher watcher, ShardEvent event, LongAdder handed) {
        WatchCursor cursor = lanes.get(event.shard - lanes.get(0).shard);
        FeedPosition before = cursor.position;
        cursor.advance(event.entry.after());
        FeedPermissions.EntryVisibility extent = watcher.admit(event.entry.table());
        if (event.entry.sequence() < before.next() || extent == FeedPermissions.EntryVisibility.NOTHING) {
            return true;
        }
        SharedEvent data = event.data(cursor.ledger, extent == FeedPermissions.EntryVisibility.WITH_VALUE, watcher);
        if (!watcher.offer(new SharedEvent(watcher.form().beginning(id(), data.length())), data)) {
            cursor.position = before;
            return false;
        }
        handed.increment();
        return true;
    }
}
