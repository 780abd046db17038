package io.blockdb.raft.log;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.Replication;
import java.nio.ByteBuffer;

/**
 * The beginning of a proposal in the Raft log.
 *
 * <pre>
 *    0  1  version, 1
 *    1  8  term for which the proposal was made: in any other it is void
 *    9  8  id of the process that proposed it
 *   17  8  number of the proposal in that process
 *   25  8  time in microseconds, set by the leader
 *   33  8  number of blocks that the leader had when it took the proposal
 *   41 32  hash of the newest of them
 *   73     the batches, see {@link ProposalCodec}
 * </pre>
 *
 * <p>On the way to the leader, byte 25 holds the proposal's {@link #share}. A leader of any release overwrites it.
 *
 * @param term term for which the proposal was made
 * @param proposer id of the process that proposed it
 * @param number number of the proposal in that process
 * @param timestamp the leader's time
 * @param blocks how many blocks the leader had
 * @param lastHash hash of the newest of them
 */
public record ProposalHeader(long term, long proposer, long number, long timestamp, long blocks, Hash lastHash) {
    static final int LENGTH = 73;

    private static final int VERSION = 1;
    private static final int LEADERS_PART = 25;

    /** Writes what the proposer knows; the leader fills in the rest. */
    public static ByteWriter begin(long term, long proposer, long number) {
        return new ByteWriter(1024)
                .u8(VERSION)
                .i64(term)
                .i64(proposer)
                .i64(number)
                .zeros(LENGTH - LEADERS_PART);
    }

    /** Whether a proposal has a batch, so that it may make a block. */
    public static boolean hasBatches(byte[] proposal) {
        return proposal[LENGTH] != 0;
    }

    public static boolean hasSeveralBatches(byte[] proposal) {
        return Byte.toUnsignedInt(proposal[LENGTH]) > 1;
    }

    /** Allows the leader to merge a proposal with others. */
    public static void setShare(byte[] proposal, int share) {
        proposal[LEADERS_PART] = (byte) share;
    }

    /**
     * How much of a block a proposal fills, in percent. Releases up to 0.3.0 leave this 0. They would not find their
     * proposals in a merged entry, so each counts as a whole block.
     */
    public static int share(byte[] proposal) {
        return proposal[LEADERS_PART] > 0 ? proposal[LEADERS_PART] : Replication.WHOLE_BLOCK;
    }

    /** Whether the entry is a {@link MergedProposal} of several sources. */
    public boolean isMerged() {
        return number == 0;
    }

    /** Fills in the leader's part. */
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
