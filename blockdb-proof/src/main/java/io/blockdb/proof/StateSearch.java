package io.blockdb.proof;

import static java.util.Arrays.compareUnsigned;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The search for one page of a state proof, shared by prover and verifier (LEDGER.md, section State proofs). It visits
 * a table's runs, which are Merkle search trees, newest first. The prover records the nodes that it reads as a
 * transcript, and the verifier replays the search on that transcript to recompute each run's hash. The query alone
 * determines which nodes are expanded, so the prover cannot hide a matching entry.
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public final class StateSearch {
    private static final int DEPTH_MAX = 53;
    private static final byte[] BOTTOM = {};

    private final byte[] low;
    private final byte[] high;
    private final long at;
    private final boolean history;
    /**
     * The encoded keys ({@link StateTree#label}) whose newest matching revision has been found, so that their older
     * revisions are skipped.
     */
    private final Set<byte[]> settled = new TreeSet<>(Arrays::compareUnsigned);

    private final NavigableMap<byte[], byte[]> found = new TreeMap<>(Arrays::compareUnsigned);
    private final List<byte[]> shown = new ArrayList<>();
    private boolean duplicateFound;

    /** A subtree of a run's Merkle search tree, which the prover reads on demand. */
    public interface Tree {
        /** Returns the subtree's 32-byte Merkle hash. */
        byte[] hash();

        /** Reads the subtree's root node. */
        Top open() throws IOException;
    }

    /** The root node of a subtree: either a leaf or an interior node. */
    public sealed interface Top permits Leaf, Fork {}

    /**
     * A leaf of the search tree, which represents one entry by its sort position and its hash. LEDGER.md calls it a
     * record.
     */
    public record Leaf(byte[] position, byte[] entryHash) implements Top {}

    /**
     * An interior node of the search tree. Positions below {@code separator} are in the left subtree, and all others in
     * the right.
     */
    public record Fork(Tree left, Tree right, byte[] separator) implements Top {}

    /**
     * Prepares the search for one page.
     *
     * @param next the cursor at which the page ends (exclusive), or null for the last page
     * @param at the block count of the queried snapshot
     */
    public StateSearch(StateQuestion question, byte @Nullable [] next, long at) {
        this.low = question.low();
        this.high = next == null ? question.high() : next;
        this.at = at;
        this.history = question.wantsEveryRevision();
    }

    /**
     * Returns all key material that a page discloses: the sort keys of leaves, and the separators of interior nodes.
     * This includes neighbouring keys outside the query.
     */
    public static List<byte[]> shownBy(StateProof page, StateQuestion question, long at) throws ProofException {
        StateSearch search = new StateSearch(question, page.next(), at);
        for (byte[] run : page.runs()) {
            byte[] unused = search.replay(run);
        }
        return search.shown;
    }

    /**
     * Returns the entry hashes of the matching leaves found so far, keyed by their sort keys
     * ({@link StateTree#position}).
     */
    public NavigableMap<byte[], byte[]> found() {
        return Collections.unmodifiableNavigableMap(found);
    }

    /** Searches the table's next Merkle search tree (run) as the prover, and returns the transcript of that search. */
    public byte[] transcribe(Tree run) throws IOException {
        ByteWriter transcript = new ByteWriter(1024);
        transcribe(run, BOTTOM, StateTree.TOP, transcript);
        return transcript.toBytes();
    }

    private void transcribe(Tree tree, byte[] from, byte[] to, ByteWriter transcript) throws IOException {
        if (!isNeeded(from, to)) {
            transcript.bytes(tree.hash());
            return;
        }
        Top top = tree.open();
        if (top instanceof Fork fork) {
            transcript.u8(StateTree.NODE).u8(fork.separator().length).bytes(fork.separator());
            transcribe(fork.right(), fork.separator(), to, transcript);
            transcribe(fork.left(), from, fork.separator(), transcript);
        } else if (top instanceof Leaf leaf) {
            transcript.u8(StateTree.RECORD).u8(leaf.position().length).bytes(leaf.position());
            transcript.bytes(leaf.entryHash());
            visitLeaf(leaf.position(), leaf.entryHash());
        }
    }

    /**
     * Replays the search of the table's next Merkle search tree (run) as the verifier, reading the nodes from the
     * prover's transcript. Returns the recomputed hash of that tree.
     */
    byte[] replay(byte[] transcript) throws ProofException {
        ByteBuffer rest = ByteBuffer.wrap(transcript);
        byte[] hash = replay(rest, BOTTOM, StateTree.TOP, 0);
        require(!rest.hasRemaining(), "a run goes on after the search has ended");
        return hash;
    }

    private byte[] replay(ByteBuffer rest, byte[] from, byte[] to, int depth) throws ProofException {
        if (!isNeeded(from, to)) {
            return take(rest, Hash.LENGTH);
        }
        byte[] head = take(rest, 2);
        byte[] text = take(rest, head[1] & 0xff);
        shown.add(text);
        if (head[0] == StateTree.NODE) {
            require(
                    compareUnsigned(from, text) < 0 && compareUnsigned(text, to) < 0 && depth < DEPTH_MAX,
                    "a separator is out of place");
            byte[] right = replay(rest, text, to, depth + 1);
            return StateTree.nodeHash(replay(rest, from, text, depth + 1), right, text);
        }
        require(head[0] == StateTree.RECORD, "a part that the search needs is hidden");
        int label = StateTree.labelLength(text);
        require(
                compareUnsigned(from, text) <= 0
                        && compareUnsigned(text, to) < 0
                        && label > 0
                        && text.length == label + StateTree.PLACE_LENGTH,
                "a record is out of place");
        byte[] entryHash = take(rest, Hash.LENGTH);
        visitLeaf(text, entryHash);
        return StateTree.recordHash(text, entryHash);
    }

    private static byte[] take(ByteBuffer rest, int length) throws ProofException {
        require(rest.remaining() >= length, "a run ends before the search does");
        byte[] bytes = new byte[length];
        rest.get(bytes);
        return bytes;
    }

    private static void require(boolean condition, String problem) throws ProofException {
        if (!condition) {
            throw new ProofException(
                    ProofException.Step.STATE, problem + ": the proof answers another question, or was changed");
        }
    }

    /**
     * Returns whether the subtree for the positions [{@code from}, {@code to}) can contain an entry of the result, and
     * so must be expanded.
     */
    private boolean isNeeded(byte[] from, byte[] to) {
        byte[] first = compareUnsigned(from, low) > 0 ? from : low;
        byte[] end = compareUnsigned(to, high) < 0 ? to : high;
        if (compareUnsigned(first, end) >= 0) {
            return false;
        }
        int length = StateTree.labelLength(first);
        if (length < 0) {
            return true;
        }
        byte[] label = Arrays.copyOf(first, length);
        if (StateTree.exceedsAll(end, label)) {
            return true;
        }
        byte[] tooNew = Arrays.copyOf(label, length + Long.BYTES);
        BigEndian.put64(tooNew, length, at);
        return !settled.contains(label) && compareUnsigned(first, tooNew) < 0;
    }

    private void visitLeaf(byte[] position, byte[] entryHash) {
        if (compareUnsigned(low, position) <= 0
                && compareUnsigned(position, high) < 0
                && Long.compareUnsigned(StateTree.heightOf(position), at) < 0
                && (history || settled.add(StateTree.labelOf(position)))) {
            duplicateFound |= found.put(position, entryHash) != null;
        }
    }

    /**
     * Returns whether the same entry was found in two of the table's search trees, which proves that the signed root is
     * false.
     */
    boolean hasDoubled() {
        return duplicateFound;
    }
}
