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
        return new ReadView(state, state.published().entries(), clock.micros(), state.damage());
    }

    /** A view with the height of its newest block. */
    public record Moment(ReadView view, long height) {}

    /** As {@code BlockDb.snapshot}. */
    public Moment present() {
        VisibilityTracker.PublishedState seen = state.published();
        return new Moment(new ReadView(state, seen.entries(), clock.micros(), state.damage()), seen.blocks() - 1);
    }

    /** As {@code BlockDb.snapshotAt}. */
    public Moment at(long height) throws IOException {
        BlockInfo block = blocks.at(height);
        return new Moment(
                new ReadView(state, block.firstSequence() + block.entryCount(), clock.micros(), null), height);
    }

    /** As {@code BlockDb.snapshotAtSequence}. */
    public Moment atSequence(long entries) throws IOException {
        long seen = state.published().entries();
        if (entries < 0 || entries > seen) {
            throw new IllegalArgumentException("there are " + seen + " entries, not " + entries);
        }
        long height = entries == 0 ? -1 : blocks.of(entries - 1).height();
        return new Moment(new ReadView(state, entries, clock.micros(), null), height);
    }

    /** As {@code BlockDb.snapshotAtTime}. */
    public Moment atTime(long micros) throws IOException {
        VisibilityTracker.PublishedState seen = state.published();
        if (micros >= seen.timestamp()) {
            state.requireWhole();
        }
        if (micros > Math.max(clock.micros(), seen.timestamp())) {
            throw new IllegalArgumentException(
                    TimeText.of(micros) + " has not come yet: it is " + TimeText.of(clock.micros()));
        }
        long height = newestAt(seen.blocks(), micros);
        if (height < 0) {
            String first = seen.blocks() == 0
                    ? ""
                    : ": its first block is of " + TimeText.of(blocks.at(0).timestamp());
            throw new IllegalArgumentException("there was no database at " + TimeText.of(micros) + first);
        }
        return at(height);
    }

    /** The height of the last block that is not later than a time, or -1. The times of blocks never go back. */
    private long newestAt(long count, long micros) throws IOException {
        long known = -1;
        long behind = count;
        while (behind - known > 1) {
            long middle = (known + behind) >>> 1;
            if (blocks.at(middle).timestamp() <= micros) {
                known = middle;
            } else {
                behind = middle;
            }
        }
        return known;
    }
}
