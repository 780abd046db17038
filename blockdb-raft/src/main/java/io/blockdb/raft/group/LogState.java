package io.blockdb.raft.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Where a member is in Raft at one moment.
 *
 * @param peerId its id in Raft; empty if it belongs to no group
 * @param term its term
 * @param last index of the last entry of its log
 * @param configuration index of the newest entry of its log that names the members
 * @param committed on a leader that takes proposals, the index of the last committed entry; else {@link #NO_LEADER}
 */
public record LogState(String peerId, long term, long last, long configuration, long committed) {

    public static final long NO_LEADER = -1;

    private static final LogState NONE = new LogState("", -1, -1, -1, NO_LEADER);
    private static final int NUMBERS_LENGTH = 4 * Long.BYTES;

    /** The state of this member now. */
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

    /** Whether this is the state of a peer in a term. A server at the same address may have another id by now. */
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
