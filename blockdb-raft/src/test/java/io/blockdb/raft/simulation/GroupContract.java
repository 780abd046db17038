package io.blockdb.raft.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.GroupMembers;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.membership.LifecycleRunner;
import io.blockdb.raft.membership.RaftDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** What the simulation assumes of Ratis. The model and the real one pass the same tests. No lifecycle runs in them. */
public abstract class GroupContract {
    /** A server that runs. */
    public record Part(
            ReplicationGroup group, RaftDirectory files, LifecycleRunner.Replica replica, Supplier<MemberInfo> info) {
        RaftPeer self() {
            return files.self();
        }
    }

    /**
     * Starts a, b or c, with a recorded id. Only a has a ledger at first.
     *
     * @param timesOut whether its election timeout may end during the test
     */
    protected abstract Part start(String name, boolean timesOut) throws IOException;

    protected abstract void stop(String name) throws IOException;

    protected abstract void eventually(String what, BooleanSupplier condition);

    private Part found() throws IOException {
        Part a = start("a", false);
        a.group.form(a.self(), 1);
        a.group.campaign(a.self().getId());
        eventually("a leads", a.group::leads);
        return a;
    }

    private Part enter(String name, Part leader) throws IOException {
        Part part = start(name, false);
        eventually(
                "the leader has applied an entry",
                () -> leader.info.get().details().appliedIndex() >= 0);
        eventually(name + " has copied the ledger", () -> tryCopy(part, leader));
        part.group.enter(RaftGroup.valueOf(leader.group.id()));
        return part;
    }

    /** Returns false if the leader responds too late. The lifecycle then repeats the copy, and so must these tests. */
    private static boolean tryCopy(Part part, Part leader) {
        try {
            part.replica.recordPoint(leader.group.id(), part.replica.copy(leader.info.get(), Set.of()));
            return true;
        } catch (IOException e) {
            if (Status.fromThrowable(e).getCode() == Status.Code.DEADLINE_EXCEEDED) {
                return false;
            }
            throw new UncheckedIOException(e);
        }
    }

    private Part add(String name, Part leader) throws IOException {
        Part part = enter(name, leader);
        change(leader, leader.group.members().withVoter(part.self()));
        eventually(
                name + " follows",
                () -> part.group.listsSelf()
                        && !part.group.isChanging()
                        && leader.self().equals(part.group.leader()));
        // Ratis uses a configuration before its log has stored it, so a stop could still lose the entry.
        eventually(
                name + " has applied its addition",
                () -> part.info.get().details().appliedIndex()
                        >= leader.info.get().details().appliedIndex());
        return part;
    }

    private static void change(Part leader, GroupMembers next) throws IOException {
        leader.group.setMembers(leader.group.committedMembers(), next);
    }

    @Test
    public void aFounderStoresItsListOnlyWhenItIsElected() throws IOException {
        Part a = start("a", false);
        a.group.form(a.self(), 1);
        RaftGroupId id = a.group.id();
        assertTrue(a.group.listsSelf());
        stop("a");

        ReplicationGroup again = start("a", false).group;
        assertEquals(id, again.id());
        assertEquals(List.of(), List.copyOf(again.peers()));
    }

    @Test
    public void aServerThatEntersKnowsNobodyUntilItIsAdded() throws IOException {
        Part a = found();
        assertEquals(List.of(), List.copyOf(enter("b", a).group.peers()));
        stop("b");
        Part b = start("b", false);
        assertEquals(a.group.id(), b.group.id());
        assertEquals(List.of(), List.copyOf(b.group.peers()));
        assertNull(b.group.leader());

        GroupMembers alone = a.group.members();
        change(a, alone.withVoter(b.self()));
        eventually("b knows", b.group::listsSelf);
        assertThrows(IOException.class, b.group::committedMembers);
        assertThrows(IOException.class, () -> a.group.setMembers(alone, alone.withVoter(b.self())));
    }

    @Test
    public void aRemovedMemberKeepsItsGroupUntilItsLogIsDeleted() throws IOException {
        Part a = found();
        add("b", a);
        Part c = add("c", a);
        stop("c");
        change(a, a.group.members().without("c"));

        Part unaware = start("c", false);
        assertEquals(c.self(), unaware.self());
        assertTrue(unaware.group.listsSelf());
        assertNull(unaware.group.leader());
        unaware.group.leave();
        assertNull(unaware.group.id());
        stop("c");

        Part again = start("c", false);
        assertEquals(a.group.id(), again.group.id());
        again.group.leave();
        again.files.deleteLog(0);
        stop("c");
        assertNull(start("c", false).group.id());
    }

    @Test
    public void aMajorityElectsALeaderThatKnowsTheVacancy() throws IOException {
        Part a = found();
        add("b", a);
        Part c = add("c", a);
        stop("c");
        change(a, a.group.members().withVacancy(c.self(), "elsewhere:1"));
        stop("b");
        stop("a");

        Part first = start("a", true);
        Part second = start("b", false);
        eventually("a leads", first.group::leads);
        assertEquals(Set.of("a", "b", "c"), first.group.names());
        assertEquals(Set.of(first.self(), second.self()), Set.copyOf(first.group.peers()));

        stop("b");
        eventually("a steps down without a majority", () -> !first.group.isElected());
        assertThrows(IOException.class, first.group::committedMembers);
    }

    @Test
    public void aServerOutsideTheGroupCannotBeAdded() throws IOException {
        found();
        stop("a");
        Part a = start("a", true);
        eventually("a leads", a.group::leads);
        Part b = start("b", false);

        assertThrows(IOException.class, () -> change(a, a.group.members().withVoter(b.self())));
        assertFalse(a.group.peers().contains(b.self()));
    }

    @Test
    public void halfALogStopsTheStart() throws IOException {
        RaftDirectory files = found().files;
        Path log = LogFiles.all(files.disk, files.groups).get(0);
        files.disk.delete(log.resolve("current/raft-meta"));
        files.disk.syncDirectory(log.resolve("current"));
        stop("a");

        Throwable refusal = assertThrows(Throwable.class, () -> start("a", false));
        assertTrue(refusal.getMessage().startsWith("Raft does not start"), refusal::toString);
    }
}
