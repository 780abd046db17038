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
 * @param details what older releases do not say
 * @param upgraded ids in Raft of the members that it knows to be upgraded, its own included, as {@code PeerVersions}
 *     lists them; empty from an older release
 * @param level the highest level of the rules that it can apply
 * @param server its time and condition
 * @param policy as {@link MemberConfig#policy}; empty from an older release
 * @param intent how it wants to get into a cluster; for an older release, what its problem says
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
    /** Releases that do not say their level know none above this. Members need no leave to raise it that far. */
    public static final int UNSAID_LEVEL = 5;

    private static final int VERSION = 1;

    /**
     * A part of the message that older releases do not read. It is encoded by {@link WireCodec}, so it never changes.
     *
     * @param peerId its id in Raft
     * @param problem why it does not serve or is not up to date; empty if it is well
     * @param canLead whether it would keep the lead if it got it
     * @param canSign whether it has a key that verifiers can follow
     * @param voters the members of its group, also those that are being replaced
     * @param appliedIndex how far it has applied the log; -1 if it has not
     * @param appliedBlocks how many blocks it had then
     * @param entries how many entries its ledger has
     * @param supersededBy the newer {@code Generation} that it has met; -1 for none
     * @param former its log from before a recovery, or null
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
     * A later part of the message, which never changes either.
     *
     * @param agreedTime the time in use; null if no vote has set it
     * @param newestBlock the time of the newest block in any of its ledgers; 0 for none
     * @param condition what needs repair
     */
    public record ServerState(@Nullable Long agreedTime, long newestBlock, MemberCondition condition) {
        public static final ServerState UNKNOWN = new ServerState(null, 0, MemberCondition.NONE);
    }

    /** Whether it is a member, and not another server at its address. An older release tells only its name. */
    boolean is(RaftPeerId member) {
        return details.peerId().isEmpty()
                ? nodeId.equals(Voter.nameOf(member))
                : details.peerId().equals(member.toString());
    }

    /** Whether it leads its group. */
    public boolean leads() {
        return role.equals("LEADER");
    }

    /** Whether its group has a member of an id. */
    public boolean lists(String peerId) {
        return List.of(members.split(" ", -1)).contains(peerId);
    }

    /** The names of the voters of its group. */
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
        // Releases have added the other parts one by one, so the message may end before each.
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
