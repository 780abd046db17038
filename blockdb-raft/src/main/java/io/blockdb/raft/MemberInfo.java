package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Engine;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * What a member says of itself.
 *
 * @param nodeId its name
 * @param raftAddress where other members reach it
 * @param httpAddress where clients reach it
 * @param group the Raft group that it belongs to, or null
 * @param role leader, follower or candidate; empty without a group
 * @param leader Raft address of the leader that it knows, empty if it knows none
 * @param term its term
 * @param members ids of the group's members in Raft, with spaces between them
 * @param ledgerId id of its ledger in hex, empty if it has none
 * @param blocks how many blocks it holds
 * @param lastHash hash of the newest one in hex
 * @param time its clock, in microseconds since the Unix epoch
 * @param holdsErased whether its ledger or Raft log may still hold a value whose erasure it has applied
 * @param erasedBlocks a member with at least this many blocks has applied all erasures that this one knows
 */
record MemberInfo(
        String nodeId,
        String raftAddress,
        String httpAddress,
        @Nullable UUID group,
        String role,
        String leader,
        long term,
        String members,
        String ledgerId,
        long blocks,
        String lastHash,
        long time,
        boolean holdsErased,
        long erasedBlocks) {
    private static final int VERSION = 1;

    /** What this member says now. */
    static MemberInfo of(MemberConfig config, Group group, Engine engine, LogPurge purge) {
        LedgerPoint head = engine.head();
        RaftServer.Division division = group.division();
        AppliedPoint erased = purge.erased();
        return new MemberInfo(
                config.nodeId(),
                config.raftAddress(),
                config.httpAddress(),
                division == null ? null : division.getGroup().getGroupId().getUuid(),
                // Ratis has no role for a moment while it starts.
                division == null ? "" : Objects.toString(division.getInfo().getCurrentRole(), ""),
                Objects.toString(group.leader(), ""),
                group.term(),
                group.peers().stream().map(peer -> peer.getId().toString()).collect(Collectors.joining(" ")),
                Objects.toString(engine.ledgerId(), ""),
                head == null ? 0 : head.blocks(),
                head == null ? "" : head.lastHash().toString(),
                config.options().environment().clock().micros(),
                engine.pendingErasures() > 0 || purge.holdsErased(),
                erased == null ? 0 : erased.blocks());
    }

    /** Whether it leads its group. */
    boolean leads() {
        return role.equals("LEADER");
    }

    /** Whether its group has a member of an id. */
    boolean lists(String peerId) {
        return List.of(members.split(" ", -1)).contains(peerId);
    }

    byte[] encode() {
        ByteWriter out = new ByteWriter(256).u8(VERSION);
        text(out, nodeId);
        text(out, raftAddress);
        text(out, httpAddress);
        text(out, group == null ? "" : group.toString());
        text(out, role);
        text(out, leader);
        out.i64(term);
        text(out, members);
        text(out, ledgerId);
        out.i64(blocks);
        text(out, lastHash);
        out.i64(time);
        out.u8(holdsErased ? 1 : 0);
        out.i64(erasedBlocks);
        return out.toBytes();
    }

    static MemberInfo decode(String from, byte[] bytes) throws CorruptionException {
        ByteReader in = new ByteReader(from, 0, bytes, 0, bytes.length);
        int version = in.u8();
        if (version != VERSION) {
            throw in.corrupt(0, "the member speaks version " + version + " of the protocol, this one " + VERSION);
        }
        String nodeId = text(in);
        String raftAddress = text(in);
        String httpAddress = text(in);
        String group = text(in);
        return new MemberInfo(
                nodeId,
                raftAddress,
                httpAddress,
                group.isEmpty() ? null : UUID.fromString(group),
                text(in),
                text(in),
                in.i64(),
                text(in),
                text(in),
                in.i64(),
                text(in),
                in.i64(),
                in.u8() != 0,
                in.i64());
    }

    private static void text(ByteWriter out, String text) {
        byte[] bytes = text.getBytes(UTF_8);
        out.varint(bytes.length).bytes(bytes);
    }

    private static String text(ByteReader in) throws CorruptionException {
        return new String(in.bytes(in.varint(1 << 16, "a text")), UTF_8);
    }
}
