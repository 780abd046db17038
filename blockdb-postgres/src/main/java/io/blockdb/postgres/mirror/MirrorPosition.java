package io.blockdb.postgres.mirror;

import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A position in the change stream, across all shards.
 *
 * @param eventId the server's event id, {@code LEDGERS-SEQUENCES-HASH}: the combined ledger ids, each shard's next
 *     sequence in hexadecimal with dots between them, and a hash of their blocks
 */
record MirrorPosition(String eventId) {

    /** Returns the sequence of the next entry in each shard. */
    long[] sequences() {
        return Stream.of(eventId.split("-")[1].split("\\."))
                .mapToLong(hex -> Long.parseLong(hex, 16))
                .toArray();
    }

    /** Returns the ledger's id. The result is meaningful only if the database has a single ledger. */
    String ledger() {
        return eventId.split("-")[0];
    }

    /** Returns the number of entries before this position, in all tables and shards. */
    long entries() {
        return LongStream.of(sequences()).sum();
    }

    boolean hasReached(MirrorPosition other) {
        long[] own = sequences();
        long[] others = other.sequences();
        return IntStream.range(0, own.length).allMatch(shard -> own[shard] >= others[shard]);
    }
}
