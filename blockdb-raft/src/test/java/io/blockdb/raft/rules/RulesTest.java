package io.blockdb.raft.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules object to what a correct member never does. No member runs here: the test makes up messages and disks. */
final class RulesTest {
    private static final RaftGroupId GROUP = RaftGroupId.randomId();
    private static final Entry FIRST = new Entry(1, 0);
    private static final Entry SECOND = new Entry(1, 1);
    private static final ByteString NEW_ID = ByteString.copyFromUtf8("new~2");

    private Rules rules;
    private Node a;
    private Node b;
    private Node c;

    /** A leads term 1. All members have the first entry, which lists them, and only A has the second. */
    @BeforeEach
    void commitTheMembers(@TempDir Path directory) throws IOException {
        Cluster cluster = new Cluster(new Cluster.Shape(3, 1), directory);
        rules = cluster.rules;
        a = cluster.nodes().get(0);
        b = cluster.nodes().get(1);
        c = cluster.nodes().get(2);
        RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
        for (Node node : cluster.nodes()) {
            members.addPeers(RaftPeerProto.newBuilder().setId(id(node)));
            store(node, 1, a, FIRST);
        }
        rules.sent(AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(a, b))
                .setLeaderTerm(1)
                .addEntries(proto(FIRST).toBuilder().setConfigurationEntry(members))
                .build());
        rules.committed(a, GROUP.toString(), FIRST, true);
        store(a, 1, a, FIRST, SECOND);
        send(a, b, FIRST, SECOND);
        assertViolated();
    }

    @Test
    void anEntryIsConfirmedBeforeItsSync() {
        rules.confirmed(b, send(a, b, FIRST, SECOND));
        assertViolated(Rule.CONFIRMED_IS_DURABLE);
    }

    @Test
    void anEntryIsConfirmedWithoutTheOneBefore() throws IOException {
        Entry third = new Entry(1, 2);
        store(b, 1, a, FIRST, third);
        rules.confirmed(b, send(a, b, SECOND, third));
        assertViolated(Rule.CONFIRMED_IS_DURABLE);
    }

    @Test
    void aConfirmedEntryIsLost() throws IOException {
        commitSecond();
        store(b, 1, a, FIRST);
        send(a, b, SECOND, new Entry(1, 2));
        assertViolated(Rule.CONFIRMED_STAYS);
    }

    @Test
    void aRemovedMemberMayDeleteItsLog() throws IOException {
        commitSecond();
        Entry removal = new Entry(1, 2);
        sendMembers(a, SECOND, removal, id(a), id(c));
        store(a, 1, a, FIRST, SECOND, removal);
        store(c, 1, a, FIRST, SECOND, removal);
        rules.committed(a, GROUP.toString(), removal, true);
        store(b, 1, a);
        send(a, b, SECOND, removal);
        assertViolated();
    }

    @Test
    void aMemberDeletesItsLogBeforeItsRemovalIsCommitted() throws IOException {
        commitSecond();
        Entry removal = new Entry(1, 2);
        sendMembers(a, SECOND, removal, id(a), id(c));
        store(b, 1, a);
        send(a, b, SECOND, removal);
        assertViolated(Rule.CONFIRMED_STAYS);
    }

    @Test
    void onlyTheLeaderHasACommit() {
        rules.committed(a, GROUP.toString(), SECOND, true);
        assertViolated(Rule.COMMIT_IS_DURABLE);
    }

    @Test
    void aVoteIsNotStored() {
        vote(b, c, FIRST);
        assertViolated(Rule.TERM_IS_DURABLE);
    }

    @Test
    void aMemberVotesTwice() throws IOException {
        store(b, 2, c, FIRST);
        vote(b, c, FIRST);
        store(b, 2, a, FIRST);
        vote(b, a, SECOND);
        assertViolated(Rule.ONE_VOTE);
    }

    @Test
    void aVoteIgnoresAConfirmedEntry() throws IOException {
        commitSecond();
        store(b, 2, c, FIRST, SECOND);
        vote(b, c, FIRST);
        assertViolated(Rule.VOTE_RESPECTS_CONFIRMED);
    }

    @Test
    void anEntryIsConfirmedAfterAVoteThatIgnoredIt() throws IOException {
        store(b, 2, c, FIRST, SECOND);
        vote(b, c, FIRST);
        assertViolated();
        rules.confirmed(b, send(a, b, FIRST, SECOND));
        assertViolated(Rule.VOTE_RESPECTS_CONFIRMED);
    }

    @Test
    void twoMembersLeadOneTerm() {
        send(c, b, FIRST, SECOND);
        assertViolated(Rule.ONE_LEADER);
    }

    @Test
    void aLeaderLacksACommitAndReplacesIt() throws IOException {
        commitSecond();
        Entry other = new Entry(2, 1);
        send(c, b, FIRST, other);
        assertViolated(Rule.LEADER_HAS_COMMITTED);
        rules.committed(c, GROUP.toString(), other, true);
        assertViolated(Rule.LEADER_HAS_COMMITTED, Rule.ONE_HISTORY);
    }

    @Test
    void aFormerLeaderCommitsWhatTheNextOneLacks() throws IOException {
        send(c, a, FIRST, new Entry(2, 1));
        assertViolated();
        store(b, 1, a, FIRST, SECOND);
        rules.committed(a, GROUP.toString(), SECOND, true);
        assertViolated(Rule.LEADER_HAS_COMMITTED);
    }

    @Test
    void oneChangeReplacesAnId() {
        sendMembers(a, SECOND, new Entry(1, 2), id(a), id(b), NEW_ID);
        assertViolated(Rule.MAJORITIES_OVERLAP);
    }

    @Test
    void aChangeFollowsOneThatIsNotCommitted() {
        sendMembers(a, SECOND, new Entry(1, 2), id(a), id(b));
        assertViolated();
        sendMembers(a, new Entry(1, 2), new Entry(1, 3), id(a), id(b), NEW_ID);
        assertViolated(Rule.MAJORITIES_OVERLAP);
    }

    @Test
    void aChangeMayFollowOneThatIsCommitted() throws IOException {
        Entry removal = new Entry(1, 2);
        sendMembers(a, SECOND, removal, id(a), id(b));
        store(a, 1, a, FIRST, SECOND, removal);
        store(b, 1, a, FIRST, SECOND, removal);
        rules.committed(a, GROUP.toString(), removal, true);
        sendMembers(a, removal, new Entry(1, 3), id(a), id(b), NEW_ID);
        assertViolated();
    }

    /** Each leader changes one id of four. The first one's change is in no log that the second one knows. */
    @Test
    void aLeaderChangesTheMembersBeforeItHasCommittedInItsTerm() throws IOException {
        Entry four = new Entry(1, 2);
        sendMembers(a, SECOND, four, id(a), id(b), id(c), NEW_ID);
        for (Node node : List.of(a, b, c)) {
            store(node, 1, a, FIRST, SECOND, four);
        }
        rules.committed(a, GROUP.toString(), four, true);
        sendMembers(a, four, new Entry(1, 3), id(a), id(b), NEW_ID);
        assertViolated();
        sendMembers(c, four, new Entry(2, 3), id(b), id(c), NEW_ID);
        assertViolated(Rule.MAJORITIES_OVERLAP);
    }

    private void sendMembers(Node leader, Entry previous, Entry entry, ByteString... ids) {
        RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
        for (ByteString id : ids) {
            members.addPeers(RaftPeerProto.newBuilder().setId(id));
        }
        rules.sent(AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(leader, b))
                .setLeaderTerm(entry.term())
                .setPreviousLog(position(previous))
                .addEntries(proto(entry).toBuilder().setConfigurationEntry(members))
                .build());
    }

    private void assertViolated(Rule... expected) {
        assertEquals(Set.of(expected), rules.violations().keySet());
    }

    private void commitSecond() throws IOException {
        store(b, 1, a, FIRST, SECOND);
        rules.confirmed(b, send(a, b, FIRST, SECOND));
        rules.committed(a, GROUP.toString(), SECOND, true);
        assertViolated();
    }

    private AppendEntriesRequestProto send(Node leader, Node follower, Entry previous, Entry entry) {
        AppendEntriesRequestProto request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(leader, follower))
                .setLeaderTerm(entry.term())
                .setPreviousLog(position(previous))
                .addEntries(proto(entry))
                .build();
        rules.sent(request);
        rules.received(follower, request);
        return request;
    }

    private void vote(Node voter, Node candidate, Entry last) {
        rules.voted(
                voter,
                id(voter).toStringUtf8(),
                RequestVoteRequestProto.newBuilder()
                        .setServerRequest(header(candidate, voter))
                        .setCandidateTerm(2)
                        .setCandidateLastEntry(position(last))
                        .build());
    }

    /** Makes a term, a vote and a log durable. */
    private static void store(Node node, long term, Node vote, Entry... log) throws IOException {
        Disk disk = node.disk();
        Path current = Files.createDirectories(disk.root.resolve("raft/groups/" + GROUP.getUuid() + "/current"));
        ByteArrayOutputStream segment = new ByteArrayOutputStream();
        segment.write(new byte[8]);
        for (Entry entry : log) {
            proto(entry).writeDelimitedTo(segment);
            segment.write(new byte[Integer.BYTES]);
        }
        String meta = "term=" + term + "\nvotedFor=" + id(vote).toStringUtf8() + "\n";
        disk.sync(disk.inode(Files.write(current.resolve("log_inprogress_0"), segment.toByteArray())));
        disk.sync(disk.inode(Files.writeString(current.resolve("raft-meta"), meta)));
        for (Path directory = current; directory.startsWith(disk.root); directory = directory.getParent()) {
            disk.sync(disk.inode(directory));
        }
    }

    private static ByteString id(Node node) {
        return ByteString.copyFromUtf8(node.name + "~1");
    }

    private static RaftRpcRequestProto header(Node from, Node to) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(id(from))
                .setReplyId(id(to))
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(GROUP))
                .build();
    }

    private static LogEntryProto proto(Entry entry) {
        return LogEntryProto.newBuilder()
                .setTerm(entry.term())
                .setIndex(entry.index())
                .build();
    }

    private static TermIndexProto position(Entry entry) {
        return TermIndexProto.newBuilder()
                .setTerm(entry.term())
                .setIndex(entry.index())
                .build();
    }
}
