package io.blockdb.raft.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one member's Raft state.
 *
 * @param peerId the member's Raft peer ID; empty if it is not running in a group
 * @param term its current term
 * @param last the index of the last entry in its log
 * @param configuration the index of the newest configuration entry in its log
 * @param committed the commit index if the member is a leader that accepts proposals, and otherwise {@link #NO_LEADER}
 */
public record LogState(String peerId, long term, long last, long configuration, long committed) {

    public static final long NO_LEADER = -1;

    private static final LogState NONE = new LogState("", -1, -1, -1, NO_LEADER);
    private static final int NUMBERS_LENGTH = 4 * Long.BYTES;

    /**
     * Returns a division's current state. The peer ID is empty and all numbers are -1 if the division is null or not
     * running, or if its term changes during the call.
     */
    public static LogState of(RaftServer.@Nullable Division division) {
        if (division == null || !division.getInfo().getLifeCycleState().isRunning()) {
            return NONE;
        }
        long term = division.getInfo().getCurrentTerm();
        RaftLog log = division.getRaftLog();
        LogState state = new LogState(
                division.getId().toString(),
                term,
                log.getNextIndex() - 1,
                division.getRaftConf().getLogEntryIndex(),
                division.getInfo().isLeaderReady() ? log.getLastCommittedIndex() : NO_LEADER);
        return division.getInfo().getCurrentTerm() == term ? state : NONE;
    }

    /**
     * Returns whether this state is from the given peer in the given term. The server at a peer's address may have
     * another ID by now.
     */
    public boolean isOf(RaftPeer peer, long expectedTerm) {
        return term == expectedTerm && peerId.equals(peer.getId().toString());
    }

    public byte[] encode() {
        byte[] id = peerId.getBytes(UTF_8);
        return ByteBuffer.allocate(NUMBERS_LENGTH + id.length)
                .putLong(term)
                .putLong(last)
                .putLong(configuration)
                .putLong(committed)
                .put(id)
                .array();
    }

    public static LogState decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        String id = new String(bytes, NUMBERS_LENGTH, bytes.length - NUMBERS_LENGTH, UTF_8);
        return new LogState(id, in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }
}
