package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.signing.CheckpointSignatures;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.RootReport;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("gate")
final class QuorumSignerTest {
    /**
     * A new member serves a moment before its key is introduced. Until the next block, its newest checkpoint is then the one
     * of that introduction.
     */
    @Test
    @Tag("full")
    void aMemberThatHasJustJoinedSignsWithItsOwnKey(@TempDir Path temp) throws IOException {
        try (Members members = new Members(temp, "a", "b")) {
            members.startAll();
            for (String name : List.of("a", "b")) {
                List<String> signatures =
                        Members.signatures(members.member(name).cosignedCheckpoint());
                assertEquals(2, signatures.size(), signatures::toString);
            }
        }
    }

    @Test
    void onlyTheRequiredMembersSignAndAnotherOneStepsIn(@TempDir Path temp) throws IOException {
        try (Members members = Members.formedWithStableLeader(temp)) {
            members.awaitSettled();
            String leader = members.leader();
            RaftMember asking = members.member(leader);
            await("all three sign", () -> signers(asking, write(asking, 3)).size() == 3);
            List<String> two = new ArrayList<>();
            await("the third member is not asked", () -> {
                Checkpoint signed = write(asking, 2);
                two.clear();
                two.addAll(signers(asking, signed));
                members.assertIdentical();
                List<String> recorded = new ArrayList<>();
                for (String name : members.running.keySet()) {
                    if (members.database(name).stats().signedBlocks() >= signed.treeSize()) {
                        recorded.add(name);
                    }
                }
                assertTrue(two.size() >= 2 && recorded.containsAll(two), two + " signed, " + recorded + " recorded");
                return recorded.size() == 2;
            });

            two.remove(leader);
            members.stop(two.get(0));
            Checkpoint last = write(asking, 2);
            assertEquals(members.running.keySet(), signers(asking, last));
            long unsigned = put(asking);
            assertSame(last, asking.cosignedCheckpoint(last.treeSize(), 2));

            members.stop(members.follower());
            assertThrows(CannotSignException.class, () -> asking.cosignedCheckpoint(unsigned, 2));
            assertEquals(last.treeSize(), asking.database().stats().signedBlocks());
        }
    }

    @Test
    @Tag("full")
    void aSigningRequestCountsTowardTheQuorumOnlyFromAPeerWithTheSameRoot(@TempDir Path temp) throws IOException {
        try (Members members = new Members(temp, "a", "b")) {
            members.startWith(Members.LONG_ELECTION, "a", "b");
            members.awaitSettled();
            RaftMember a = members.member("a");
            String b = members.member("b").host().peerId();
            long blocks = put(a);
            long more = put(a);
            Hash root = a.database().engine().rootAt(blocks);
            members.stop("b");

            assertRefused("without a majority", members, new RootReport(a.host().peerId(), blocks, root));
            assertRefused("without a majority", members, new RootReport("removed", blocks, root));
            assertRefused("have the root", members, new RootReport(b, blocks, Hash.ZERO));
            assertThrows(CannotSignException.class, () -> a.database().engine().cosign(blocks, root));
            assertEquals(Set.of("a"), signers(a, askA(members, new RootReport(b, blocks, root))));
            assertThrows(CannotSignException.class, () -> a.cosignedCheckpoint(more, 2));
            assertEquals(blocks, a.database().stats().signedBlocks());
        }
    }

    @Test
    @Tag("full")
    void fiveMembersAskEachOtherAtOnce(@TempDir Path temp) throws IOException {
        try (Members members = new Members(temp, "a", "b", "c", "d", "e")) {
            members.startWith(Members.LONG_ELECTION, "a", "b", "c", "d", "e");
            members.awaitSettled();
            for (int round = 0; round < 6; round++) {
                List<CompletableFuture<Set<String>>> all = members.running.values().stream()
                        .map(member ->
                                Task.later(task -> new Thread(task).start(), () -> signers(member, write(member, 2))))
                        .toList();
                all.forEach(signers -> assertTrue(signers.join().size() >= 3, signers.join()::toString));
            }
        }
    }

    private static void assertRefused(String reason, Members members, RootReport report) {
        String message =
                assertThrows(IOException.class, () -> askA(members, report)).getMessage();
        assertTrue(message.contains(reason), message);
    }

    private static Checkpoint askA(Members members, RootReport report) throws IOException {
        return Task.await(
                MemberService.sign(members.member("a").host().channels.to(members.address("a")), report, 60_000));
    }

    /** Returns the number of blocks after a write. */
    private static long put(RaftMember member) throws IOException {
        member.database().put(Members.bytes(UUID.randomUUID().toString()), Members.bytes("v"));
        return member.database().engine().publishedBlocks();
    }

    private static Checkpoint write(RaftMember member, int signatures) throws IOException {
        long blocks = put(member);
        Checkpoint signed = member.cosignedCheckpoint(blocks, signatures);
        assertTrue(signed.treeSize() >= blocks, signed::toString);
        return signed;
    }

    /** The members whose signatures are valid. */
    private static Set<String> signers(RaftMember member, Checkpoint signed) throws IOException {
        return member.database().keys().stream()
                .filter(key -> CheckpointSignatures.problem(signed, List.of(key.key())) == null)
                .map(LedgerKey::node)
                .collect(Collectors.toSet());
    }
}
