package io.blockdb.proof;

import static io.blockdb.proof.Refusals.assertRefused;
import static io.blockdb.proof.Refusals.assertStrictJson;
import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A proof of state is refused if its tree is out of order, although the root is signed. */
class FalseStateTest {
    private static final TableName TABLE = TableName.of("t");
    private static final byte[] ENTRY = entry("t", "k", "v").leaf();

    private final StateQuestion all = StateQuestion.histories(TABLE, new byte[0]);
    private final SmallLedger ledger = new SmallLedger(1);
    private final Keyring keys = SmallLedger.keys(ledger);

    private record Tree(byte[] hash, StateSearch.Top open) implements StateSearch.Tree {}

    private static byte[] position(long sequence) {
        return StateTree.position(bytes("k"), 0, sequence);
    }

    private static Tree leaf(byte[] position) {
        byte[] hash = MerkleTree.leafHash(ENTRY).toBytes();
        return new Tree(StateTree.recordHash(position, hash), new StateSearch.Leaf(position, hash));
    }

    private static Tree fork(Tree left, Tree right, byte[] separator) {
        return new Tree(
                StateTree.nodeHash(left.hash, right.hash, separator), new StateSearch.Fork(left, right, separator));
    }

    private StateProof signed(SmallLedger by, int shard, Tree... runs) throws IOException {
        StateSearch search = new StateSearch(all, null, 1);
        List<byte[]> transcripts = new ArrayList<>();
        for (Tree run : runs) {
            transcripts.add(search.transcribe(run));
        }
        StateRoot root = new StateRoot(
                1, 1, shard, 2, StateTree.root(Stream.of(runs).map(Tree::hash).toList()));
        by.add(entry("_state", "t", new String(root.encode(), UTF_8)));
        by.confirm(new StateConfirmation(by.entries() - 1, 1));
        return new StateProof(
                by.receipt(by.blocks.size() - 1, 0),
                null,
                transcripts,
                Collections.nCopies(search.found().size(), new StateProof.Entry(ENTRY, bytes("v"), new byte[0])));
    }

    private List<ProvedRevision> verify(Tree... runs) throws Exception {
        return StateVerifier.verify(signed(ledger, 0, runs), all, keys).revisions();
    }

    @Test
    void eachRecordStandsOnceAndBetweenItsSeparators() throws Exception {
        Tree one = leaf(position(1));
        Tree two = leaf(position(2));
        assertEquals(2, verify(fork(one, two, position(2))).size());
        assertRefused("one entry twice", () -> verify(one, one));
        assertRefused("a record is out of place", () -> verify(fork(one, two, position(1))));
        assertRefused("a separator is out of place", () -> verify(fork(fork(one, two, position(2)), two, position(2))));
        assertRefused("a separator is out of place", () -> verify(fork(one, fork(one, two, position(2)), position(2))));
        assertEquals(1, verify(leaf(position(EntryLeaf.NUMBER_MAX))).size());
        assertRefused("not the entry", () -> verify(leaf(position(EntryLeaf.NUMBER_MAX + 1))));
    }

    @Test
    void aTreeHasAtMost53Levels() throws Exception {
        Tree tree = leaf(position(54));
        for (int i = 53; i > 0; i--) {
            tree = fork(leaf(position(i)), tree, position(i + 1));
        }
        assertEquals(54, verify(tree).size());
        Tree deeper = fork(leaf(position(0)), tree, position(1));
        assertRefused("a separator is out of place", () -> verify(deeper));
    }

    @Test
    void revisionsOfLaterBlocksStayHidden() throws Exception {
        byte[] later = StateTree.position(bytes("k"), 1, 2);
        byte[] separator = StateTree.separator(position(1), later);
        StateQuestion question = StateQuestion.history(TABLE, bytes("k"));
        byte[] run = new StateSearch(question, null, 1).transcribe(fork(leaf(position(1)), leaf(later), separator));
        StateProof page = new StateProof(ledger.receipt(0, 0), null, List.of(run), List.of());
        assertArrayEquals(
                new byte[][] {separator, position(1)},
                StateSearch.shownBy(page, question, 1).toArray());
    }

    @Test
    void theLastPagesComeInTheOrderOfTheShards() throws Exception {
        SmallLedger other = new SmallLedger(2);
        for (int shard = 0; shard < 2; shard++) {
            StatePages pages = new StatePages(all, SmallLedger.keys(ledger, other));
            pages.add(signed(ledger, shard));
            pages.add(signed(other, 1 - shard));
            assertEquals(0, pages.finish().get(0).root().shard());
        }
    }

    @Test
    void aRevisionSaysWhyItHasNoValue() throws Exception {
        StateProof proof = signed(ledger, 0, leaf(position(1)));
        assertStrictJson(proof.toJson(), StateProof::parse);
        assertTrue(StateProof.isStateProof(bytes(proof.toJson())));
        assertFalse(StateProof.isStateProof(proof.receipt().toJsonBytes()));
        assertFalse(Bundle.isBundle(bytes(proof.toJson())));
        assertTrue(Bundle.isBundle(bytes("{\"bundle\":1}")));
        ProvedRevision present = StateVerifier.verifyUnder(proof, all, ledger.checkpoint())
                .revisions()
                .get(0);
        ProvedRevision withheld =
                StateVerifier.verify(proof.withheld(), all, keys).revisions().get(0);
        ProvedRevision erased = new ProvedRevision(bytes("k"), false, null, "", 5, 1, 1, 2);
        ProvedRevision deleted = new ProvedRevision(bytes("k"), true, null, "", 0, 1, 1);
        assertArrayEquals(
                ProvedRevision.State.values(),
                Stream.of(present, deleted, erased, withheld)
                        .map(ProvedRevision::state)
                        .toArray());
        assertTrue(present.existsAt(5) && erased.existsAt(4));
        assertFalse(deleted.existsAt(5) || erased.existsAt(5));
    }
}
