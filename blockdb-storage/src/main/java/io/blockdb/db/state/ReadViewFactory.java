package io.blockdb.db.state;

import io.blockdb.base.TimeText;
import io.blockdb.db.BlockInfo;
import io.blockdb.io.Environment.Clock;
import java.io.IOException;

/** Creates views of the current and of past states of an open database. */
public final class ReadViewFactory {
    private final LedgerState state;
    private final Clock clock;
    private final BlockInfoCache blocks;

    public ReadViewFactory(LedgerState state, Clock clock, BlockInfoCache blocks) {
        this.state = state;
        this.clock = clock;
        this.blocks = blocks;
    }

    public ReadView now() {
        return new ReadView(state, state.published().entries(), clock.micros(), state.damage()).with(blocks);
    }

    /**
     * A snapshot: a {@link ReadView} together with the point in time that it represents.
     *
     * @param height the height of the view's newest block, or -1 if it has none
     * @param time in microseconds since the epoch: the requested time, the timestamp of the newest block, or the
     *     current time, depending on how the snapshot was opened
     */
    public record Moment(ReadView view, long height, long time, BlockInfoCache blocks) {
        public Moment with(ReadView other, long micros) {
            return new Moment(other, height, micros, blocks);
        }
    }

    /** Returns a snapshot of all published entries, at the current time. */
    public Moment present() {
        VisibilityTracker.PublishedState published = state.published();
        long now = clock.micros();
        return new Moment(
                new ReadView(state, published.entries(), now, state.damage()).with(blocks),
                published.blocks() - 1,
                now,
                blocks);
    }

    /**
     * Returns a snapshot of the state just after the block with the given height. Entries that have expired by now are
     * hidden.
     *
     * @throws IllegalArgumentException if there is no such block
     */
    public Moment at(long height) throws IOException {
        BlockInfo block = blocks.at(height);
        return new Moment(
                new ReadView(state, block.firstSequence() + block.entryCount(), clock.micros(), null).with(blocks),
                height,
                block.timestamp(),
                blocks);
    }

    /**
     * Returns a snapshot of the entries with a sequence below {@code entries}. Entries that have expired by now are
     * hidden.
     *
     * @throws IllegalArgumentException if {@code entries} is negative, or the ledger has fewer entries
     */
    public Moment atSequence(long entries) throws IOException {
        long published = state.published().entries();
        if (entries < 0 || entries > published) {
            throw new IllegalArgumentException("there are " + published + " entries, not " + entries);
        }
        ReadView view = new ReadView(state, entries, clock.micros(), null).with(blocks);
        BlockInfo block = entries == 0 ? null : blocks.of(entries - 1);
        return block == null
                ? new Moment(view, -1, 0, blocks)
                : new Moment(view, block.height(), block.timestamp(), blocks);
    }

    /**
     * Returns a snapshot of the state just after the last block whose timestamp is at or before {@code micros} since
     * the epoch. Entries that have expired by now are hidden.
     *
     * @throws IllegalArgumentException if the time is in the future, or before the first block
     */
    public Moment atTime(long micros) throws IOException {
        VisibilityTracker.PublishedState published = state.published();
        if (micros >= published.timestamp()) {
            state.requireWhole();
        }
        if (micros > Math.max(clock.micros(), published.timestamp())) {
            throw new IllegalArgumentException(
                    TimeText.of(micros) + " has not come yet: it is " + TimeText.of(clock.micros()));
        }
        long height = newestAt(published.blocks(), micros);
        if (height < 0) {
            String first = published.blocks() == 0
                    ? ""
                    : ": its first block was written at "
                            + TimeText.of(blocks.at(0).timestamp());
            throw new IllegalArgumentException("there was no database at " + TimeText.of(micros) + first);
        }
        Moment moment = at(height);
        return moment.with(moment.view(), micros);
    }

    /**
     * Returns the height of the last of the first {@code count} blocks whose timestamp is at or before {@code micros},
     * or -1 if there is none. This is a binary search, since block timestamps never decrease.
     */
    private long newestAt(long count, long micros) throws IOException {
        long low = -1;
        long high = count;
        while (high - low > 1) {
            long middle = (low + high) >>> 1;
            if (blocks.at(middle).timestamp() <= micros) {
                low = middle;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
