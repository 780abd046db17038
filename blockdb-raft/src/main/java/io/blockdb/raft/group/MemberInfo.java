package io.blockdb.raft.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.ReleasedTexts;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.calls.WireCodec;
import io.blockdb.raft.recovery.FormerLog;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/**
 * The status that a replica reports to other servers.
 *
 * @param nodeId the member's name
 * @param raftAddress where other members reach it
 * @param httpAddress where clients reach it
 * @param group the ID of its Raft group; null if it has none
 * @param role {@code LEADER}, {@code FOLLOWER} or {@code CANDIDATE}; empty if it is not running in a group
 * @param leader the Raft address of its leader; empty if none is known
 * @param term its current Raft term
 * @param members the peer IDs of the group's voters, separated by spaces
 * @param ledgerId its ledger's ID in hex; empty if it has no ledger
 * @param blocks the number of blocks in its ledger
 * @param lastHash the hash of the newest block in hex; empty if there is none
 * @param time its machine's clock, in microseconds since the Unix epoch
 * @param holdsErased whether its ledger or Raft log may still contain a value whose erasure it has applied
 * @param erasedBlocks a block count that includes every erasure that it has applied; 0 if there is none. A member with
 *     fewer blocks may still have an erased value
 * @param details further fields, which are {@link Details#UNKNOWN} from an older release
 * @param upgraded the peer IDs of the members known to be upgraded, including its own, in the format of
 *     {@code PeerVersions}; empty from an older release
 * @param level the highest feature version that it supports
 * @param server its server's agreed time and condition
 * @param policy its {@link MemberConfig#policy}; empty from an older release
 * @param intent how it intends to enter a cluster; for an older release, inferred from its problem text
 */
public record MemberInfo(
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
        long erasedBlocks,
        Details details,
        List<String> upgraded,
        int level,
        ServerState server,
        String policy,
        MemberIntent intent) {
    /**
     * The feature version assumed for releases that report none, which is the highest that they support. A ledger may
     * be raised to this version without checking the members.
     */
    public static final int UNSAID_LEVEL = 5;

    private static final int VERSION = 1;

    /**
     * Fields of the status message that older releases neither send nor read. {@link WireCodec} encodes this record, so
     * its components must never change.
     *
     * @param peerId the member's Raft peer ID
     * @param problem why it does not serve or is not up to date; empty if it is healthy
     * @param canLead whether it is fit to be the leader
     * @param canSign whether it has a signing key that verifiers can trace back to an older key
     * @param voters the members of its group, including those that are being replaced
     * @param appliedIndex the index of the last Raft entry that it has applied; -1 for none
     * @param appliedBlocks its ledger's block count at that index
     * @param entries the number of entries in its ledger
     * @param supersededBy the {@code Generation} to which its cluster has lost; -1 for none
     * @param former the end of its Raft log from before a recovery; null if it has no such log
     */
    public record Details(
            String peerId,
            String problem,
            boolean canLead,
            boolean canSign,
            List<Voter> voters,
            long appliedIndex,
            long appliedBlocks,
            long entries,
            long supersededBy,
            FormerLog.@Nullable End former) {
        public static final Details UNKNOWN = new Details("", "", true, true, List.of(), -1, 0, 0, -1, null);
    }

    /**
     * Fields of the status message that describe the whole server. {@link WireCodec} encodes this record, so its
     * components must never change.
     *
     * @param agreedTime the cluster's agreed time in microseconds since the Unix epoch; null until a clock vote has set
     *     it
     * @param newestBlock the timestamp of the newest block in any of the server's ledgers, in the same unit; 0 for none
     * @param condition what needs repair on the server
     */
    public record ServerState(@Nullable Long agreedTime, long newestBlock, MemberCondition condition) {
        public static final ServerState UNKNOWN = new ServerState(null, 0, MemberCondition.NONE);
    }

    /**
     * Returns whether this status comes from the given member, and not from another server at its address. Older
     * releases report no peer ID, so only the node ID is compared for them.
     */
    boolean is(RaftPeerId member) {
        return details.peerId().isEmpty()
                ? nodeId.equals(Voter.nameOf(member))
                : details.peerId().equals(member.toString());
    }

    /** Returns whether the reporting member is the leader of its Raft group. */
    public boolean leads() {
        return role.equals("LEADER");
    }

    /** Returns whether the reporting member's configuration has a voter with this peer ID. */
    public boolean lists(String peerId) {
        return List.of(members.split(" ", -1)).contains(peerId);
    }

    /** Returns the node IDs of the voters in the reporting member's configuration. */
    public List<String> names() {
        return Stream.of(members.split(" ", -1))
                .filter(id -> !id.isEmpty())
                .map(id -> Voter.nameOf(RaftPeerId.valueOf(id)))
                .toList();
    }

    public byte[] encode() {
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
        WireCodec.write(out, Details.class, details);
        text(out, String.join(" ", upgraded));
        out.u8(level);
        WireCodec.write(out, ServerState.class, server);
        text(out, policy);
        intent.writeTo(out);
        return out.toBytes();
    }

    public static MemberInfo decode(String from, byte[] bytes) throws CorruptionException {
        ByteReader in = new ByteReader(from, 0, bytes, 0, bytes.length);
        int version = in.u8();
        if (version != VERSION) {
            throw in.corrupt(0, "the member speaks version " + version + " of the protocol, this one " + VERSION);
        }
        String nodeId = text(in);
        String raftAddress = text(in);
        String httpAddress = text(in);
        String group = text(in);
        String role = text(in);
        String leader = text(in);
        long term = in.i64();
        String members = text(in);
        String ledgerId = text(in);
        long blocks = in.i64();
        String lastHash = text(in);
        long time = in.i64();
        boolean holdsErased = in.u8() != 0;
        long erasedBlocks = in.i64();
        // Successive releases appended the remaining fields, so the message may end before any of them.
        Details details = in.remaining() > 0 && WireCodec.read(in, Details.class) instanceof Details sent
                ? sent
                : Details.UNKNOWN;
        return new MemberInfo(
                nodeId,
                raftAddress,
                httpAddress,
                group.isEmpty() ? null : UUID.fromString(group),
                role,
                leader,
                term,
                members,
                ledgerId,
                blocks,
                lastHash,
                time,
                holdsErased,
                erasedBlocks,
                details,
                in.remaining() > 0 ? List.of(text(in).split(" ", -1)) : List.of(),
                in.remaining() > 0 ? in.u8() : UNSAID_LEVEL,
                in.remaining() > 0 && WireCodec.read(in, ServerState.class) instanceof ServerState server
                        ? server
                        : ServerState.UNKNOWN,
                in.remaining() > 0 ? text(in) : "",
                in.remaining() > 0 ? MemberIntent.readFrom(in) : ReleasedTexts.intentOf(details.problem()));
    }

    private static void text(ByteWriter out, String text) {
        byte[] bytes = text.getBytes(UTF_8);
        out.varint(bytes.length).bytes(bytes);
    }

    private static String text(ByteReader in) throws CorruptionException {
        return new String(in.bytes(in.varint(1 << 22, "a text")), UTF_8);
    }
}
