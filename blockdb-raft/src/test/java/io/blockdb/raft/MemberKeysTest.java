package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who adds and retires the keys of members, and what an operator is told. */
@Timeout(300)
@Tag("gate")
final class MemberKeysTest {
    @TempDir
    Path temp;

    private Members members;

    @BeforeEach
    void drawPorts() throws Exception {
        members = new Members(temp, "a", "b");
    }

    @AfterEach
    void stop() throws Exception {
        members.close();
    }

    /** Makes the database of a single server in the directory of a member, and returns the key that auditors hold. */
    private VerifierKey single(String member, String nodeName) throws IOException {
        try (BlockDb db = BlockDb.open(members.directory(member), Members.OPTIONS.withNodeName(nodeName))) {
            db.put(bytes("old"), bytes("v"));
            return db.keys().get(0).key();
        }
    }

    private Path pem(String member, VerifierKey key) {
        return members.directory(member).resolve("keys").resolve(key.keyId() + ".pem");
    }

    /** Starts a cluster from a directory without its key, and waits until both members have given up. */
    private VerifierKey startWithoutKey() throws IOException {
        VerifierKey key = single("a", "a");
        Files.move(pem("a", key), temp.resolve("saved.pem"));
        members.startAll();
        for (RaftMember member : members.running.values()) {
            await("it is ready", () -> member.notReadyReason().isEmpty());
            await("it has given up", () -> member.keyWarning().contains("key rotate --lost"));
        }
        return key;
    }

    private List<VerifierKey> active() throws IOException {
        members.member("a").awaitCurrent().join();
        return members.database("a").keys().stream()
                .filter(LedgerKey::active)
                .map(LedgerKey::key)
                .toList();
    }

    private void assertBothSign() throws IOException {
        members.database("a").put(bytes("after " + members.head("a").blocks()), bytes("v"));
        assertEquals(
                2, Members.signatures(members.member("a").cosignedCheckpoint()).size());
        for (RaftMember member : members.running.values()) {
            await("no warning", () -> member.keyWarning().isEmpty());
        }
    }

    @Test
    void aStartWithoutTheKeyChangesNothingSoThatItCanBePutBack() throws Exception {
        VerifierKey key = startWithoutKey();
        assertEquals(List.of(key), active());
        assertEquals(1, members.database("a").keys().size());
        assertTrue(members.member("b").members().stream()
                .allMatch(member -> member.condition().warning().contains("it cannot sign")));
        assertTrue(
                String.valueOf(members.database("b").stats().signingProblem()).contains("key load"));

        Files.move(temp.resolve("saved.pem"), pem("a", key));

        members.awaitSettled();
        assertBothSign();
        assertTrue(members.database("a").checkpoint().isSignedBy(key));
    }

    @Test
    @Tag("full")
    void anyMemberReplacesLostKeysAndAllSignAtOnce() throws Exception {
        VerifierKey key = startWithoutKey();

        KeyRotation rotation = members.database("b").replaceLostKey("ada");

        assertEquals(List.of(key), rotation.retired());
        assertEquals(2, active().size());
        assertBothSign();
        assertThrows(IllegalArgumentException.class, members.database("a")::replaceLostKey);
    }

    /** Members of release 0.3.0 have retired the known keys for new ones, which nobody can introduce. */
    @Test
    @Tag("full")
    void keysAddedWithoutTheOldKeysSignatureAreReplacedAsLost() throws Exception {
        VerifierKey lost = startWithoutKey();
        for (String name : List.of("b", "a")) {
            SigningKey secret = SigningKey.of(bytes(name.repeat(SigningKey.SEED_LENGTH)));
            VerifierKey key = secret.verifierKey(lost.origin());
            Files.writeString(pem(name, key), secret.toPem());
            members.database(name).shard().write("", List.of(new Operation.AddKey(key, name)), List.of(), null);
        }
        members.database("a").shard().write("", List.of(new Operation.RetireKey(lost, "a")), List.of(), null);
        await("the advice", () -> members.member("a").keyWarning().contains("none can introduce its key"));

        assertEquals(2, members.database("a").replaceLostKey().retired().size());

        assertBothSign();
    }

    @Test
    @Tag("full")
    void keysAreNotLostWhileAMemberThatMayHaveOneIsDown() throws Exception {
        members.drawPort("c");
        VerifierKey key = startWithoutKey();
        members.stop("a");
        members.leader();

        String refusal = assertThrows(CannotSignException.class, members.database("b")::replaceLostKey)
                .getMessage();

        assertTrue(refusal.contains("can sign: a. Start it"), refusal);
        Files.move(temp.resolve("saved.pem"), pem("a", key));
        members.start("a");
        members.awaitSettled();
        assertTrue(active().contains(key));
    }

    @Test
    @Tag("full")
    void removingAMemberDoesNotRetireTheLastActiveSigningKey() throws Exception {
        members.drawPort("c");
        VerifierKey key = single("a", "c");
        Files.delete(pem("a", key));
        members.startAll();

        members.member("a").remove("c");

        assertEquals(List.of(key), active());
    }

    @Test
    @Tag("full")
    void aMemberThatHasLostItsAnchorReplacesOnlyItsOwnKey() throws Exception {
        members.startAll();
        members.awaitSettled();
        List<LedgerKey> before = members.database("b").keys();
        members.stop("b");
        Files.delete(members.directory("b").resolve("keys/ANCHOR"));
        members.start("b");
        await("the advice", () -> members.member("b").keyWarning().contains("'key rotate --lost'"));

        assertEquals(
                before.stream()
                        .filter(key -> key.node().equals("b"))
                        .map(LedgerKey::key)
                        .toList(),
                members.database("b").replaceLostKey().retired());

        assertBothSign();
    }

    @Test
    void anEmptyMemberDoesNotRetireTheKeyThatHasItsName() throws Exception {
        VerifierKey key = single("b", "a");
        members.startAll();
        members.awaitSettled();
        assertTrue(active().contains(key));

        assertFalse(members.database("a").rotateKey().retired().contains(key));
        assertTrue(active().contains(key));

        members.stop("b");
        members.start("b");
        await("the advice", () -> members.member("b").keyWarning().contains("Run 'key prepare' on this member"));
        VerifierKey next = members.database("b").prepareKey("").key();
        assertEquals(next, members.database("b").rotateKey().key());
        assertBothSign();
        assertEquals(
                List.of("a", "b"),
                members.database("b").keys().stream()
                        .filter(LedgerKey::active)
                        .map(LedgerKey::node)
                        .toList());
    }

    @Test
    void copiesGetKeysOfTheirOwnAndASharedKeyIsNoCosigner() throws Exception {
        VerifierKey key = single("a", "node1");
        Directories.copy(members.directory("a"), members.directory("b"));
        members.startAll();
        members.awaitSettled();
        assertEquals(2, active().size());
        assertBothSign();

        // Release 0.3.0 has left the key with both.
        VerifierKey own = active().get(1);
        String founder = Files.exists(pem("a", key)) ? "a" : "b";
        String joiner = founder.equals("a") ? "b" : "a";
        Files.copy(pem(founder, key), pem(joiner, key));
        members.database(joiner).shard().write("", List.of(new Operation.RetireKey(own, joiner)), List.of(), null);
        String refusal = assertThrows(CannotSignException.class, members.member(joiner)::cosignedCheckpoint)
                .getMessage();
        assertTrue(refusal.contains("some share a key"), refusal);

        members.stop("b");
        members.start("b");
        await("the advice", () -> members.member("b").keyWarning().contains("Delete " + pem("b", key)));
        assertEquals("", members.member("a").keyWarning());
        Files.delete(pem("b", key));
        await("b has a key", () -> active().size() == 2);
        members.awaitSettled();
        assertBothSign();
        assertTrue(active().contains(key));
    }

    @Test
    void aPreparedKeyKeepsTheNameOfTheOldOneAndDoesNotSignYet() throws Exception {
        VerifierKey old = single("a", "node1");
        members.startAll();
        members.awaitSettled();

        VerifierKey next = members.database("a").prepareKey("").key();
        members.stop("a");
        members.start("a");
        members.awaitSettled();

        assertEquals("node1", members.database("a").keys().get(2).node());
        assertBothSign();
        assertTrue(members.member("b").cosignedCheckpoint().isSignedBy(old));
        assertEquals(List.of(old), members.database("a").rotateKey().retired());
        assertBothSign();
        assertTrue(members.member("b").cosignedCheckpoint().isSignedBy(next));
    }
}
