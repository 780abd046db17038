package io.blockdb.raft.log;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.Replication;
import java.nio.ByteBuffer;

/**
 * The fixed-size header of a proposal in the Raft log. The table gives each field's offset and length in bytes.
 *
 * <pre>
 *    0  1  version, 1
 *    1  8  term for which the proposal was made; it is ignored if logged in another
 *    9  8  id of the proposer
 *   17  8  number of the proposal at that proposer
 *   25  8  timestamp in microseconds, set by the leader
 *   33  8  number of blocks that the leader had when it accepted the proposal
 *   41 32  hash of the newest of these blocks
 *   73     the batches, see {@link ProposalCodec}
 * </pre>
 *
 * <p>On the way to the leader, byte 25 holds the proposal's {@link #share}. Leaders of all releases overwrite it.
 *
 * @param term the term for which the proposal was made
 * @param proposer the random id of the proposer, which changes with each restart
 * @param number the number of the proposal at that proposer, from 1; 0 for a merged entry
 * @param timestamp the leader's time, in microseconds since the Unix epoch
 * @param blocks the number of blocks that the leader had
 * @param lastHash the hash of the leader's newest block
 */
public record ProposalHeader(long term, long proposer, long number, long timestamp, long blocks, Hash lastHash) {
    static final int LENGTH = 73;

    private static final int VERSION = 1;
    private static final int LEADERS_PART = 25;

    /**
     * Starts encoding a proposal with the proposer's header fields. The leader's fields stay zero until
     * {@link #complete}.
     */
    public static ByteWriter begin(long term, long proposer, long number) {
        return new ByteWriter(1024)
                .u8(VERSION)
                .i64(term)
                .i64(proposer)
                .i64(number)
                .zeros(LENGTH - LEADERS_PART);
    }

    /** Returns whether an encoded proposal contains any batch, and so may produce a block. */
    public static boolean hasBatches(byte[] proposal) {
        return proposal[LENGTH] != 0;
    }

    public static boolean hasSeveralBatches(byte[] proposal) {
        return Byte.toUnsignedInt(proposal[LENGTH]) > 1;
    }

    /**
     * Stores the percentage of a block that an encoded proposal fills. Below 100, the leader may merge it with others.
     */
    public static void setShare(byte[] proposal, int share) {
        proposal[LEADERS_PART] = (byte) share;
    }

    /**
     * Returns the percentage of a block that an encoded proposal fills. Releases up to 0.3.0 leave the field 0, which
     * counts as a whole block. Their proposals are thus never merged, because those releases could not find them in a
     * merged entry.
     */
    public static int share(byte[] proposal) {
        return proposal[LEADERS_PART] > 0 ? proposal[LEADERS_PART] : Replication.WHOLE_BLOCK;
    }

    /** Returns whether this header belongs to a {@link MergedProposal} of several proposals. */
    public boolean isMerged() {
        return number == 0;
    }

    /** Fills in the leader's header fields of an encoded proposal, in place. */
    public static void complete(byte[] proposal, long timestamp, long blocks, Hash lastHash) {
        ByteBuffer.wrap(proposal).position(LEADERS_PART).putLong(timestamp).putLong(blocks);
        lastHash.copyTo(proposal, LEADERS_PART + 2 * Long.BYTES);
    }

    public static ProposalHeader read(ByteReader in) throws CorruptionException, UnsupportedFormatException {
        int version = in.u8();
        if (version != VERSION) {
            throw UnsupportedFormatException.version("proposal in the Raft log", version, VERSION, VERSION);
        }
        return new ProposalHeader(in.i64(), in.i64(), in.i64(), in.i64(), in.i64(), Hash.of(in.bytes(Hash.LENGTH)));
    }
}
