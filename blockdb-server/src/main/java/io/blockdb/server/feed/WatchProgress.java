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
 * A watcher's position in each shard that it watches.
 *
 * <p>The combined event id has the same three parts as an {@link EventId}: the XOR of the ledgers' ids, the next
 * sequence in each ledger separated by dots, and the XOR of the blocks' short hashes. Each shard therefore adds only a
 * few characters, and the id is independent of cluster members.
 *
 * <p>Threading: confined to whichever thread is currently feeding the watcher.
 */
final class WatchProgress {
    private static final Pattern ID =
            Pattern.compile("([0-9a-f]{32})-([0-9a-f]{1,15}(?:\\.[0-9a-f]{1,15}){0,63})-[0-9a-f]{16}");
    private static final int HEX = 16;

    private final List<WatchCursor> cursors;
    private final String ledgers;

    /** A watcher's position in one shard's ledger. */
    static final class WatchCursor {
        final int shard;
        final LedgerId ledger;
        /** The position at the end of the ledger when the watch began. */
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

        /** Moves forward to a position. Does nothing if this cursor is already at or past it. */
        void advance(FeedPosition to) {
            if (to.next() > position.next()) {
                position = to;
            }
        }
    }

    /**
     * Creates a watcher's progress from its starting positions.
     *
     * @param cursors the cursor of a single shard, or those of all shards in shard order
     */
    WatchProgress(List<WatchCursor> cursors) {
        this.cursors = cursors;
        this.ledgers = combined(cursors.stream().map(cursor -> cursor.ledger).toList());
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

    /**
     * Returns, for each watched ledger, the sequence at which a request wants to start. {@link Long#MAX_VALUE} means
     * new entries only.
     */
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

    /**
     * Rejects a watch unless every ledger reaches the {@link #wanted} start and, when resuming, still has the blocks
     * that the event id identifies. This is the sharded counterpart of {@link ResumeCheck#check}.
     */
    void check(WatchParameters request, List<Long> wanted) throws WatchRefusedException {
        String last = request.lastEventId();
        for (int i = 0; i < cursors.size(); i++) {
            WatchCursor cursor = cursors.get(i);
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
        return cursors;
    }

    String id() {
        StringBuilder id = new StringBuilder(ledgers);
        char separator = '-';
        long blocks = 0;
        for (WatchCursor cursor : cursors) {
            id.append(separator).append(Long.toHexString(cursor.position.next()));
            separator = '.';
            blocks ^= cursor.position.block();
        }
        return id.append('-').append(HexFormat.of().toHexDigits(blocks)).toString();
    }

    /**
     * Delivers an entry to the watcher's buffer, and advances its position. Skips an entry that the watcher has already
     * received or may not see.
     *
     * @param deliveredEvents incremented if the event is buffered
     * @return false if the watcher's buffer is full, in which case its position is unchanged
     */
    boolean deliver(Watcher watcher, ShardEvent event, LongAdder deliveredEvents) {
        WatchCursor cursor = cursors.get(event.shard - cursors.get(0).shard);
        FeedPosition before = cursor.position;
        cursor.advance(event.entry.after());
        FeedPermissions.EntryVisibility visibility = watcher.admit(event.entry.table());
        if (event.entry.sequence() < before.next() || visibility == FeedPermissions.EntryVisibility.NOTHING) {
            return true;
        }
        SharedEvent data = event.data(cursor.ledger, visibility == FeedPermissions.EntryVisibility.WITH_VALUE, watcher);
        if (!watcher.offer(new SharedEvent(watcher.form().beginning(id(), data.length())), data)) {
            cursor.position = before;
            return false;
        }
        deliveredEvents.increment();
        return true;
    }
}
