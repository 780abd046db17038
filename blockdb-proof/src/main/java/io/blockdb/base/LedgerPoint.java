package io.blockdb.base;

import org.jspecify.annotations.Nullable;

/**
 * A point between two blocks of the ledger, with everything that is needed to continue reading or appending there.
 *
 * @param blocks number of blocks before the point, which is the height of the next one
 * @param entries number of entries before the point, which is the first sequence of the next block
 * @param lastHash hash of the previous block, zeros if there is none
 * @param timestamp timestamp of the previous block in microseconds, 0 if there is none
 * @param position consensus position of the previous block, or {@link Position#NONE}
 * @param place where the next frame begins
 * @hidden
 */
@Internal
public record LedgerPoint(
        long blocks, long entries, Hash lastHash, long timestamp, Position position, BlockPlace place) {
    /** Bytes that {@link #encode} writes. */
    public static final int ENCODED_LENGTH = 8 + 8 + Hash.LENGTH + 8 + Position.LENGTH + 8 + 8;

    /**
     * Written by hand. The method that the compiler generates for a record is linked at its first call, which takes a
     * tenth of the run time of a command, and every open compares points.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LedgerPoint point
                && point.blocks == blocks
                && point.entries == entries
                && point.lastHash.equals(lastHash)
                && point.timestamp == timestamp
                && point.position.equals(position)
                && point.place.equals(place);
    }

    @Override
    public int hashCode() {
        return lastHash.hashCode() * 31 + place.hashCode();
    }

    /** Whether there is no block before this point. */
    public boolean isGenesis() {
        return blocks == 0;
    }

    /**
     * Returns the same point of the chain at another location. The end of a segment and the start of the next one are
     * the same point.
     */
    public LedgerPoint movedTo(BlockPlace newPlace) {
        return new LedgerPoint(blocks, entries, lastHash, timestamp, position, newPlace);
    }

    /**
     * Writes the point: blocks, entries (8 bytes each), last hash (32), timestamp (8), position (32), segment and
     * offset of the next frame (8 each).
     */
    public void encode(ByteWriter out) {
        out.i64(blocks).i64(entries).bytes(lastHash.toBytes()).i64(timestamp).bytes(position.toBytes());
        out.i64(place.segment()).i64(place.offset());
    }

    /** Reads what {@link #encode} wrote. */
    public static LedgerPoint decode(ByteReader in) throws CorruptionException {
        return new LedgerPoint(
                in.i64(),
                in.i64(),
                Hash.of(in.bytes(Hash.LENGTH)),
                in.i64(),
                Position.of(in.bytes(Position.LENGTH)),
                new BlockPlace(in.i64(), in.i64()));
    }
}
