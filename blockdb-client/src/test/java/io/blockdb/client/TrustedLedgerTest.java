package io.blockdb.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.client.LedgerConflictException.Kind;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.Origin;
import io.blockdb.proof.Signer;
import io.blockdb.proof.SigningKey;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which checkpoints are trusted if two signers must both have signed. */
class TrustedLedgerTest {
    private static final Origin ORIGIN = new Origin("blockdb", LedgerId.parse("11".repeat(16)));
    private static final SigningKey ONE = key(1);
    private static final SigningKey TWO = key(2);
    private static final SigningKey STRANGER = key(3);

    private final CheckpointStore store = CheckpointStore.inMemory();
    private byte[] leaves = history(0);
    private Checkpoint shown;
    private long askedAtLeast = -1;
    private int growthProofs;

    private final TrustedLedger ledger = new TrustedLedger(
            new CheckpointVerifier(List.of(Signer.of(ONE.verifierKey(ORIGIN)), Signer.of(TWO.verifierKey(ORIGIN))), 2),
            store,
            new TrustedLedger.Source() {
                @Override
                public Checkpoint checkpoint(long atLeast) {
                    askedAtLeast = atLeast;
                    return shown;
                }

                @Override
                public GrowthProof growth(long from, long to) {
                    growthProofs++;
                    return new GrowthProof(ConsistencyProof.build(leaves, (int) from, (int) to), null);
                }
            });

    private static SigningKey key(int number) {
        byte[] seed = new byte[SigningKey.SEED_LENGTH];
        Arrays.fill(seed, (byte) number);
        return SigningKey.of(seed);
    }

    /** Leaf hashes of a ledger of 20 blocks. */
    private static byte[] history(int number) {
        byte[] all = new byte[20 * Hash.LENGTH];
        for (int i = 0; i < 20; i++) {
            MerkleTree.leafHash(new byte[] {(byte) number, (byte) i}).copyTo(all, i * Hash.LENGTH);
        }
        return all;
    }

    private static Checkpoint signed(byte[] history, int size, SigningKey... keys) {
        Hash root = MerkleTree.root(Arrays.copyOf(history, size * Hash.LENGTH), size);
        return Checkpoint.sign(ORIGIN, size, root, List.of(keys));
    }

    private Checkpoint show(int size) {
        shown = signed(leaves, size, ONE, TWO);
        return shown;
    }

    @Test
    void growth() throws IOException {
        for (int size : new int[] {0, 0, 1, 2, 7, 8, 8, 20}) {
            Checkpoint next = show(size);
            assertEquals(next, ledger.newest());
            assertEquals(next, store.load());
        }
        assertEquals(8, askedAtLeast);
    }

    @Test
    void theStoreOfAnotherDatabaseIsNoFork() throws IOException {
        Origin other = new Origin("blockdb", LedgerId.parse("22".repeat(16)));
        Checkpoint foreign = Checkpoint.sign(other, 20, MerkleTree.root(history(1), 20), List.of(STRANGER));
        store.replace(null, foreign);
        for (int size : new int[] {5, 20}) {
            show(size);
            String message =
                    assertThrows(UnprovedException.class, ledger::newest).getMessage();
            assertTrue(message.contains("its own checkpoint store"), message);
        }
        assertEquals(foreign, store.load());
    }

    @Test
    void aCheckpointThatWasOvertakenNeedsNoSecondProof() {
        List.of(3, 5, 8).forEach(size -> ledger.trust(show(size), null));
        List.of(5, 3, 8).forEach(size -> ledger.trust(show(size), null));
        assertEquals(2, growthProofs);
        assertThrows(StaleCheckpointException.class, () -> ledger.trust(show(5), show(8)));
        assertThrows(LedgerConflictException.class, () -> ledger.trust(signed(history(1), 5, ONE, TWO), null));
    }

    /** Another program shares the store. What was a prefix of the old checkpoint need not be one of its checkpoint. */
    @Test
    void proofsCountOnlyForTheCheckpointThatTheyLeadTo() throws IOException {
        Checkpoint old = show(3);
        ledger.trust(old, null);
        ledger.trust(show(5), null);
        leaves = history(1);
        store.replace(store.load(), show(8));
        assertThrows(LedgerConflictException.class, () -> ledger.trust(old, null));
        ledger.trust(show(9), null);
        assertThrows(LedgerConflictException.class, () -> ledger.trust(old, null));
    }

    @Test
    void aCheckpointOlderThanTheRememberedOneIsRejectedAsStale() throws IOException {
        Checkpoint newer = show(8);
        ledger.newest();
        Checkpoint older = show(5);
        StaleCheckpointException stale = assertThrows(StaleCheckpointException.class, ledger::newest);
        assertEquals(newer, stale.remembered());
        assertEquals(older, stale.received());
        assertEquals(newer, store.load());
    }

    /** An older checkpoint of another history is a conflict, not just out of date. */
    @Test
    void whatIsOlderMustBeProvedToo() throws IOException {
        Checkpoint newer = show(8);
        ledger.newest();
        shown = signed(history(1), 5, ONE, TWO);
        LedgerConflictException conflict = assertThrows(LedgerConflictException.class, ledger::newest);
        assertEquals(Kind.PROOF_FAILS, conflict.kind());
        assertEquals(newer, store.load());
    }

    @Test
    void tooFewSignatures() {
        shown = signed(leaves, 3, ONE);
        assertThrows(UnprovedException.class, ledger::newest);
        shown = signed(leaves, 3, ONE, STRANGER);
        assertThrows(UnprovedException.class, ledger::newest);
        shown = signed(leaves, 3, ONE, STRANGER, TWO);
        assertEquals(shown, ledger.newest());
    }

    /** The exception names the keys that signed two histories, and no others. */
    @Test
    void aForkReportsTheKeysThatSignedBothCheckpoints() {
        show(6);
        ledger.newest();
        shown = signed(history(1), 6, ONE, TWO);
        LedgerConflictException conflict = assertThrows(LedgerConflictException.class, ledger::newest);
        assertEquals(Kind.TWO_ROOTS, conflict.kind());
        assertEquals(List.of(ONE.verifierKey(ORIGIN), TWO.verifierKey(ORIGIN)), conflict.convicted());
        assertTrue(conflict.getMessage().contains(ONE.verifierKey(ORIGIN).keyId()));
    }

    /** One valid signature convicts its key, even if too few signed or another signature makes the note invalid. */
    @Test
    void aForkIsReportedEvenIfItsCheckpointHasTooFewValidSignatures() throws Exception {
        show(6);
        ledger.newest();
        shown = signed(history(1), 6, ONE);
        LedgerConflictException conflict = assertThrows(LedgerConflictException.class, ledger::newest);
        assertEquals(List.of(ONE.verifierKey(ORIGIN)), conflict.convicted());
        String good = signed(history(1), 6, ONE).note();
        String wrongLine = signed(history(2), 6, TWO).note();
        shown = Checkpoint.parse(good + wrongLine.substring(wrongLine.indexOf("\n\n") + 2));
        conflict = assertThrows(LedgerConflictException.class, ledger::newest);
        assertEquals(List.of(ONE.verifierKey(ORIGIN)), conflict.convicted());
    }

    @Test
    void aCheckpointOfAnUnknownKeyOrLedgerIsUnprovedRatherThanAFork() {
        show(6);
        ledger.newest();
        shown = signed(history(1), 6, STRANGER);
        UnprovedException unproved = assertThrows(UnprovedException.class, ledger::newest);
        assertEquals(shown.note(), unproved.evidence());
        Origin foreign = new Origin("blockdb", LedgerId.parse("22".repeat(16)));
        shown = Checkpoint.sign(foreign, 0, MerkleTree.EMPTY_ROOT, List.of(ONE));
        assertThrows(UnprovedException.class, ledger::newest);
    }

    /**
     * Another call stores a newer checkpoint while this one is being checked. This one was the newest when it was
     * requested.
     */
    @Test
    void concurrentUpdatesOfTheStoreKeepTheNewerCheckpoint() throws IOException {
        show(4);
        ledger.newest();
        Checkpoint theirs = signed(leaves, 9, ONE, TWO);
        CheckpointStore racing = new CheckpointStore() {
            private boolean raced;

            @Override
            public Checkpoint load() throws IOException {
                return store.load();
            }

            @Override
            public boolean replace(Checkpoint expected, Checkpoint next) throws IOException {
                if (!raced) {
                    raced = true;
                    store.replace(expected, theirs);
                }
                return store.replace(expected, next);
            }
        };
        TrustedLedger other = new TrustedLedger(
                new CheckpointVerifier(List.of(Signer.of(ONE.verifierKey(ORIGIN))), 1),
                racing,
                new TrustedLedger.Source() {
                    @Override
                    public Checkpoint checkpoint(long atLeast) {
                        return signed(leaves, 6, ONE, TWO);
                    }

                    @Override
                    public GrowthProof growth(long from, long to) {
                        return new GrowthProof(ConsistencyProof.build(leaves, (int) from, (int) to), null);
                    }
                });
        assertEquals(6, other.newest().treeSize());
        assertEquals(theirs, store.load());
        assertThrows(StaleCheckpointException.class, other::newest);
    }
}
