package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.keys.KeyList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The text of a key list, and what its ends mean for a checkpoint. */
class KeyListTest {
    private static final int UNTIL = 6;

    private final SmallLedger ledger = ledger(1, "true");
    private final SmallLedger fork = ledger(1, "forged");
    private final Origin origin = ledger.key.origin();
    private final SigningKey old = key(1);
    private final SigningKey current = key(2);
    private final SigningKey other = key(3);

    private static SmallLedger ledger(int number, String value) {
        SmallLedger ledger = new SmallLedger(number);
        for (int i = 1; i < 10; i++) {
            ledger.add(SmallLedger.entry("t", "k" + i, value));
        }
        return ledger;
    }

    private static SigningKey key(int number) {
        byte[] seed = new byte[32];
        Arrays.fill(seed, (byte) (100 + number));
        return SigningKey.of(seed);
    }

    private static Hash root(SmallLedger of, int size) {
        return MerkleTree.root(of.blockHashes(), size);
    }

    private KeyList.Key current(String name, SigningKey key) {
        return new KeyList.Key(name, key.verifierKey(origin), null);
    }

    private KeyList.Key ended(String name, SigningKey key, int size, boolean stolen) {
        return new KeyList.Key(name, key.verifierKey(origin), new KeyEnd(size, root(ledger, size), stolen));
    }

    private KeyList rotated(boolean stolen) {
        return new KeyList(List.of(ended("a", old, UNTIL, stolen), current("a", current)));
    }

    private Checkpoint signed(SmallLedger of, int size, SigningKey... keys) {
        return Checkpoint.sign(origin, size, root(of, size), List.of(keys));
    }

    /** "valid", "unproved", or the reason of the refusal. */
    private String outcome(KeyList list, int threshold, Checkpoint checkpoint, boolean withProof) {
        List<String> unproved = new ArrayList<>();
        RetiredKeyPolicy policy = new RetiredKeyPolicy() {
            @Override
            public boolean leadsTo(Checkpoint older, KeyEnd end) throws ProofException {
                if (withProof) {
                    end.verify(older, ConsistencyProof.build(ledger.blockHashes(), (int) older.treeSize(), (int)
                            end.size()));
                }
                return withProof;
            }

            @Override
            public void unproved(Checkpoint older, String reason) {
                unproved.add(reason);
            }
        };
        try {
            list.keyring(threshold).forThePast(policy).of(ledger.id).verify(checkpoint);
            return unproved.isEmpty() ? "valid" : "unproved";
        } catch (ProofException e) {
            return e.reason();
        }
    }

    private static void assertHas(String expected, String found) {
        assertTrue(found.contains(expected), found);
    }

    @Test
    void aRetiredKeyCountsUpToItsEndAndOnlyInThatHistory() {
        KeyList list = rotated(false);
        assertEquals("valid", outcome(list, 1, signed(ledger, 9, current), false));
        assertEquals("valid", outcome(list, 1, signed(ledger, 3, old), true));
        assertEquals("valid", outcome(list, 1, signed(ledger, UNTIL, old), false));
        assertEquals("unproved", outcome(list, 1, signed(ledger, 3, old), false));
        assertHas(
                "is retired: it counts up to 6 blocks, and has signed 7",
                outcome(list, 1, signed(ledger, 7, old), true));
        assertHas("another history", outcome(list, 1, signed(fork, 3, old), true));
        assertHas("another history", outcome(list, 1, signed(fork, UNTIL, old), false));
    }

    @Test
    void aStolenKeyNeedsTheProof() {
        assertEquals("valid", outcome(rotated(true), 1, signed(ledger, 3, old), true));
        assertHas("stolen key", outcome(rotated(true), 1, signed(ledger, 3, old), false));
    }

    @Test
    void noProofVouchesForAnExtensionLine() throws IOException {
        for (int size : List.of(3, UNTIL)) {
            Checkpoint state = Checkpoint.sign(
                    old.verifierKey(origin), size, root(ledger, size), new StateConfirmation(1, 2), old);
            assertEquals("unproved", outcome(rotated(false), 1, state, true));
        }
    }

    @Test
    void thePresentNeedsCurrentKeys() throws ProofException {
        CheckpointVerifier present = rotated(false).keyring(1).of(ledger.id);
        present.verify(signed(ledger, 9, current));
        Checkpoint last = signed(ledger, UNTIL, old);
        assertHas(
                "needs a current key",
                assertThrows(ProofException.class, () -> present.verify(last)).reason());
        // A policy that says nothing about unproved checkpoints lets none pass.
        CheckpointVerifier past = present.forThePast((checkpoint, end) -> false);
        assertThrows(ProofException.class, () -> past.verify(signed(ledger, 3, old)));
    }

    @Test
    void twoKeysOfOneSignerCountOnceTowardTheThreshold() {
        KeyList prepared = new KeyList(List.of(current("a", old), current("a", current), current("b", other)));
        assertHas("1 of the given signers", outcome(prepared, 2, signed(ledger, 9, old, current), true));
        assertEquals("valid", outcome(prepared, 2, signed(ledger, 9, old, other), true));
    }

    @Test
    void removedMembersCannotSignTogether() {
        KeyList list =
                new KeyList(List.of(ended("a", old, 4, false), ended("b", other, 7, false), current("c", current)));
        assertEquals("valid", outcome(list, 2, signed(ledger, 3, old, other), true));
        assertEquals("valid", outcome(list, 2, signed(ledger, 6, other, current), true));
        assertHas("1 of the given signers", outcome(list, 2, signed(ledger, 6, old, other), true));
        assertHas("0 of the given signers", outcome(list, 2, signed(ledger, 9, old, other), true));
    }

    @Test
    void anUnknownKeyIsNamed() {
        assertHas(
                "Signed by another key, " + other.verifierKey(origin).keyId()
                        + ". That is a rotation or a forgery: ask the owner",
                outcome(rotated(false), 1, signed(ledger, 9, other), true));
    }

    @Test
    void aListDoesNotFollowTheLayoutToAKeyThatMayBeRetired() {
        ShardLayout layout = new ShardLayout(1, List.of(ledger.key, new SmallLedger(2).key));
        assertEquals(
                List.of(ledger.id), rotated(false).keyring(1).following(layout).ledgers());
    }

    @Test
    void aListIsReadAsPeopleSaveIt() throws MalformedException {
        List<KeyList.Key> keys = new ArrayList<>(rotated(true).keys());
        keys.add(new KeyList.Key("until", new SmallLedger(2).key, null));
        KeyList list = new KeyList(keys);
        String text = list.toString();
        for (byte[] saved : List.of(
                text.getBytes(UTF_8),
                ("\uFEFF" + text.replace("\n", "\r\n")).getBytes(UTF_8),
                text.getBytes(UTF_16),
                text.replace("\n", " ").getBytes(UTF_8),
                text.replace(" ", "\n").replaceAll("(?m)^", "> ").getBytes(UTF_8))) {
            assertTrue(KeyList.isKeyList(SavedText.decode(saved)));
            assertEquals(list, KeyList.parse(SavedText.decode(saved)));
        }
        assertFalse(KeyList.isKeyList(ledger.key.toString()));
    }

    @Test
    void aListThatBreaksARuleIsRefused() {
        String text = rotated(false).toString();
        String elsewhere = new SmallLedger(2).key.origin().toString();
        String forked = new KeyList(List.of(
                        new KeyList.Key("b", other.verifierKey(origin), new KeyEnd(UNTIL, root(fork, UNTIL), false))))
                .toString();
        assertRefused("twice", text + "key b " + old.verifierKey(origin));
        assertRefused("twice", text + "ledger " + origin + " key b " + other.verifierKey(origin));
        assertRefused("is listed under", text.replace("ledger " + origin, "ledger " + elsewhere));
        assertRefused("two roots", text + forked.substring(forked.indexOf("key b")));
        assertRefused("use a newer one", text.replace("list 1", "list 2"));
        assertRefused("number of blocks", text.replace("until 6", "until 06"));
        assertRefused("found 'stolen'", text + "stolen");
        assertRefused("found its end", text.substring(0, text.indexOf("until 6") + 7));
        assertRefused("found its end", "blockdb key list 1");
    }

    private static void assertRefused(String reason, String text) {
        assertHas(
                reason,
                assertThrows(MalformedException.class, () -> KeyList.parse(text))
                        .getMessage());
    }
}
