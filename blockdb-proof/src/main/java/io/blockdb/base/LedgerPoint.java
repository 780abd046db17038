package io.blockdb.base;

import org.jspecify.annotations.Nullable;

/**
 * A point between two blocks of the ledger, with all the state that is needed to continue reading or appending there.
 *
 * @param blocks the number of blocks before the point, which is the height of the next block
 * @param entries the number of entries before the point, which is the first sequence of the next block
 * @param lastHash the hash of the previous block; all zeros if there is none
 * @param timestamp the timestamp of the previous block, in microseconds since the Unix epoch; 0 if there is none
 * @param position the consensus log position of the previous block, or {@link Position#NONE}
 * @param place the segment and offset at which the next block's frame begins
 * @hidden
 */
@Internal
public record LedgerPoint(
        long blocks, long entries, Hash lastHash, long timestamp, Position position, BlockPlace place) {
    /** The number of bytes that {@link #encode} writes. */
    public static final int ENCODED_LENGTH = 8 + 8 + Hash.LENGTH + 8 + Position.LENGTH + 8 + 8;

    /**
     * Compares all components. This replaces the record's generated {@code equals}, whose linking on first use costs a
     * tenth of a CLI command's run time. Every open compares ledger points.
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

    /** Returns whether this is the start of the ledger, before block 0. */
    public boolean isGenesis() {
        return blocks == 0;
    }

    /**
     * Returns the same logical point with another file location. For example, the end of one segment and the start of
     * the next are the same point.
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

    /** Reads a point that {@link #encode} has written. */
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
