package io.blockdb.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.Demands;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.server.Server;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a client does when the ledger's key changes. */
@Tag("gate")
class RotationTest {
    private static final Key EARLY = Key.of("early");
    private static final Key LATE = Key.of("late");

    private Server server;
    private Front front;
    private BlockDbClient owner;
    private BlockDbClient client;
    private LedgerId ledger;
    private VerifierKey old;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        server = Servers.start(directory);
        front = Front.of(server.port());
        owner = BlockDbClient.builder("http://127.0.0.1:" + server.port()).build();
        ledger = owner.put(EARLY, "v").ledgerId();
        old = VerifierKey.parse(owner.verifierKeys().get(0));
        client = BlockDbClient.builder(front.url()).verifierKeys(old.toString()).build();
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        owner.close();
        front.close();
        server.close();
    }

    private static void assertSays(String expected, Exception e) {
        assertTrue(e.getMessage().contains(expected), e.getMessage());
    }

    @Test
    void aWriteThatCannotBeVerifiedIsRefused() {
        VerifierKey next = owner.admin().rotateKey(ledger, false).key();
        String cause = "Signed by another key, " + next.keyId() + ". That is a rotation or a forgery: ask the owner";
        assertSays(
                cause,
                assertThrows(RefusedException.class, () -> client.verified().put(LATE, "v")));
        assertSays(
                cause,
                assertThrows(RefusedException.class, () -> client.verified().transact(tx -> tx.put(LATE, "v"))));
        assertSays(
                cause,
                assertThrows(UnprovedException.class, () -> client.verified().get(EARLY)));
        assertTrue(owner.get(LATE).isEmpty());
    }

    @Test
    void aPreparedKeyDoesNotSignYet() {
        String prepared = owner.admin().prepareKey(ledger).key().toString();
        try (BlockDbClient early =
                BlockDbClient.builder(front.url()).verifierKeys(prepared).build()) {
            assertThrows(RefusedException.class, () -> early.verified().put(LATE, "early"));
        }
        client.verified().put(LATE, "v");
    }

    /** An older server ignores the keys, and a rotation may come after the server has looked at them. */
    @Test
    void aWriteThatWasNotRefusedIsAcknowledgedAndNotVerified() {
        owner.admin().rotateKey(ledger, false);
        front.doing((request, self) -> self.passOn(new Front.Request(
                request.method(), request.path().replace("_keys=", "_x="), request.headers(), request.body())));
        OutcomeUnknownException e = assertThrows(
                OutcomeUnknownException.class, () -> client.verified().put(LATE, "v"));
        assertSays("request id " + e.idempotencyKey() + " is acknowledged, not verified", e);
        assertTrue(owner.get(LATE).isPresent());
    }

    @Test
    void aWitnessedReceiptOfARetiredKeyNeedsTheProofToItsEnd() throws Exception {
        String before = client.receipt(EARLY).orElseThrow().receipt().toJson();
        owner.put(LATE, "v");
        Checkpoint last = client.receipt(LATE).orElseThrow().entry().checkpoint();
        KeyList list = new KeyList(List.of(
                new KeyList.Key("a", old, new KeyEnd(last.treeSize(), last.root(), false)),
                new KeyList.Key("a", owner.admin().rotateKey(ledger, false).key(), null)));
        Demands demands = Demands.NONE.withWitnesses(WitnessPolicy.parse("quorum none"));
        try (BlockDbClient listed =
                BlockDbClient.builder(front.url()).keyList(list.toString(), 1).build()) {
            ProvedReceipt plain = listed.receipt(EARLY).orElseThrow();
            front.doing((request, self) -> withReceipt(request, self, before));
            assertEquals(before, listed.endorsed(plain, demands).receipt().toJson());
            assertSays("needs a current key", assertThrows(UnprovedException.class, () -> listed.receipt(EARLY)));

            front.doing((request, self) -> {
                Front.Reply reply = withReceipt(request, self, before);
                return reply.withText(reply.text().replaceFirst("\"proof\":\\[[^\\]]*", "\"proof\":["));
            });
            assertSays("another history", assertThrows(UnprovedException.class, () -> listed.endorsed(plain, demands)));
        }
    }

    private static Front.Reply withReceipt(Front.Request request, Front front, String receipt) throws Exception {
        Front.Reply reply = front.passOn(new Front.Request(
                request.method(), request.path().replace("witnessed=", "_x="), request.headers(), request.body()));
        return request.path().contains("/receipt/") ? reply.withText(receipt) : reply;
    }
}
