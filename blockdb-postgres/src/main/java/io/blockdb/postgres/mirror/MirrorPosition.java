package io.blockdb.postgres.mirror;

import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A position in the feed of all ledgers.
 *
 * @param eventId the ledgers, their sequences in hex with dots between them, and a hash of their blocks
 */
record MirrorPosition(String eventId) {

    /** The sequence of the next entry, by shard. */
    long[] sequences() {
        return Stream.of(eventId.split("-")[1].split("\\."))
                .mapToLong(hex -> Long.parseLong(hex, 16))
                .toArray();
    }

    /** The id of the ledger, if there is only one. */
    String ledger() {
        return eventId.split("-")[0];
    }

    /** The number of entries before it, in all tables. */
    long entries() {
        return LongStream.of(sequences()).sum();
    }

    boolean hasReached(MirrorPosition other) {
        long[] own = sequences();
        long[] others = other.sequences();
        return IntStream.range(0, own.length).allMatch(shard -> own[shard] >= others[shard]);
    }
}
