package io.blockdb.memtable;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A B+-tree that finds the place of a key in an {@link EntryList}.
 *
 * <p>The time of a search is mostly cache misses. So a node has a word for each entry that it refers to, and the entry
 * itself is read only if the word does not decide:
 *
 * <pre>
 *   four bytes of the key, after the prefix that all keys of the node share | name of the entry, 32 bits
 * </pre>
 *
 * <p>Threading: one writer; any number of readers, which never wait. The writer shifts the words of a leaf in place, and
 * replaces a node that splits or gets another child. So a reader may overlook some entries, but each word that it sees is
 * right. It gets an entry shortly before its key, and follows the list from there.
 */
final class SearchTree {

    private static final VarHandle WORDS = MethodHandles.arrayElementVarHandle(long[].class);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle CHILDREN = MethodHandles.arrayElementVarHandle(Node[].class);

    /** The most words in a node. */
    private static final int WIDTH = 32;

    /** Memory of a leaf without its words, with its share of the nodes above it. */
    private static final int NODE_BYTES = 64;

    /** A free place at the end of a leaf. */
    private static final long FREE = 0;

    private static final Node[] NO_CHILDREN = {};

    private final EntryList list;
    private final Arena arena;

    /** The first leaf starts small, because a memtable may have thousands of tables. */
    private volatile Node root = new Node(EntryList.NONE, EntryList.NONE, 0, new long[1], NO_CHILDREN);

    /** The entries from {@code low} up to but not including {@code high}. {@link EntryList#NONE} is no bound. */
    private static final class Node {

        final int low;
        final int high;

        /** Number of bytes that the keys of both bounds share, and so all keys between them. */
        final int prefix;

        /** In a leaf its entries; otherwise the first entry of each child but the first. */
        final long[] words;

        final Node[] children;

        Node(int low, int high, int prefix, long[] words, Node[] children) {
            this.low = low;
            this.high = high;
            this.prefix = prefix;
            this.words = words;
            this.children = children;
        }

        boolean isLeaf() {
            return children.length == 0;
        }

        Node child(int number) {
            return (Node) CHILDREN.getAcquire(children, number);
        }
    }

    /** @param arena accounts for the memory of this tree */
    SearchTree(EntryList list, Arena arena) {
        this.list = list;
        this.arena = arena;
        arena.account(NODE_BYTES);
    }

    // ---- Searching

    /** An entry before (key, sequence), or {@link EntryList#NONE}. It is the last such entry unless the writer is at work. */
    int shortlyBefore(byte[] key, int length, long sequence) {
        Node leaf = leafOf(key, 0, length, sequence);
        int count = countBefore(leaf, key, 0, length, sequence);
        // If the word has changed meanwhile, a smaller one has taken its place.
        return count == 0 ? leaf.low : (int) (long) WORDS.getAcquire(leaf.words, count - 1);
    }

    private Node leafOf(byte[] key, int offset, int length, long sequence) {
        Node node = root;
        while (!node.isLeaf()) {
            node = node.child(countBefore(node, key, offset, length, sequence));
        }
        return node;
    }

    /** Number of a node's words that are before (key, sequence). */
    private int countBefore(Node node, byte[] key, int offset, int length, long sequence) {
        int sought = abbreviate(key, offset, length, node.prefix);
        int low = 0;
        int high = node.words.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            long word = (long) WORDS.getAcquire(node.words, middle);
            int found = (int) (word >>> Integer.SIZE);
            if (word != FREE
                    && (found == sought ? list.isBefore((int) word, key, offset, length, sequence) : found < sought)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Four bytes of a key, padded with zeros, as a signed number that has the order of the unsigned bytes. */
    private static int abbreviate(byte[] key, int offset, int length, int prefix) {
        if (length - prefix >= Integer.BYTES) {
            return (int) INT.get(key, offset + prefix) ^ Integer.MIN_VALUE;
        }
        int bytes = 0;
        for (int i = prefix; i < prefix + Integer.BYTES; i++) {
            bytes = (bytes << Byte.SIZE) | (i < length ? key[offset + i] & 0xff : 0);
        }
        return bytes ^ Integer.MIN_VALUE;
    }

    private static long word(int abbreviation, int entry) {
        return ((long) abbreviation << Integer.SIZE) | Integer.toUnsignedLong(entry);
    }

    // ---- Writing

    /** Links a new entry into the list at its place, and adds it to the tree. */
    void insert(int entry, byte[] key, int offset, int length, long sequence) {
        int last = list.last();
        // Keys often come in their order, and then need no search.
        boolean atEnd = last == EntryList.NONE || list.isBefore(last, key, offset, length, sequence);
        Node leaf = atEnd ? lastLeaf() : leafOf(key, offset, length, sequence);
        if (leaf.words[leaf.words.length - 1] != FREE) {
            makeRoom(leaf, atEnd ? WIDTH - 1 : WIDTH / 2);
            leaf = atEnd ? lastLeaf() : leafOf(key, offset, length, sequence);
        }
        long[] words = leaf.words;
        int at = atEnd ? size(leaf) : countBefore(leaf, key, offset, length, sequence);
        list.link(
                at == 0 ? EntryList.NONE : (int) words[at - 1], entry, words[at] == FREE ? leaf.high : (int) words[at]);
        for (long word = word(abbreviate(key, offset, length, leaf.prefix), entry); word != FREE; at++) {
            long displaced = words[at];
            WORDS.setRelease(words, at, word);
            word = displaced;
        }
    }

    private Node lastLeaf() {
        Node node = root;
        while (!node.isLeaf()) {
            node = node.children[node.children.length - 1];
        }
        return node;
    }

    private static int size(Node leaf) {
        int size = 0;
        while (leaf.words[size] != FREE) {
            size++;
        }
        return size;
    }

    /** Replaces a full leaf with a wider one, or with two. The second one then begins with the word at {@code cut}. */
    private void makeRoom(Node leaf, int cut) {
        int width = leaf.words.length;
        if (width < WIDTH) {
            root = new Node(EntryList.NONE, EntryList.NONE, 0, Arrays.copyOf(leaf.words, 2 * width), NO_CHILDREN);
            arena.account(width * Long.BYTES);
            return;
        }
        int middle = (int) leaf.words[cut];
        Node[] parts = splitBelow(root, cut, list.key(middle), list.sequence(middle));
        root = parts.length == 1
                ? parts[0]
                : new Node(EntryList.NONE, EntryList.NONE, 0, new long[] {wordOf(parts[1].low, 0)}, parts);
        arena.account(NODE_BYTES + WIDTH * Long.BYTES);
    }

    /** Splits the leaf of (key, sequence). Returns the one or two nodes that take the place of a node on the way to it. */
    private Node[] splitBelow(Node node, int cut, byte[] key, long sequence) {
        if (node.isLeaf()) {
            return halves(node, cut);
        }
        int at = countBefore(node, key, 0, key.length, sequence);
        Node[] parts = splitBelow(node.children[at], cut, key, sequence);
        if (parts.length == 1) {
            CHILDREN.setRelease(node.children, at, parts[0]);
            return new Node[] {node};
        }
        int count = node.words.length;
        long[] words = Arrays.copyOf(node.words, count + 1);
        System.arraycopy(words, at, words, at + 1, count - at);
        words[at] = wordOf(parts[1].low, node.prefix);
        Node[] children = Arrays.copyOf(node.children, count + 2);
        System.arraycopy(children, at + 1, children, at + 2, count - at);
        System.arraycopy(parts, 0, children, at, 2);
        Node grown = new Node(node.low, node.high, node.prefix, words, children);
        return count < WIDTH ? new Node[] {grown} : halves(grown, WIDTH / 2);
    }

    private Node[] halves(Node node, int cut) {
        int middle = (int) node.words[cut];
        return new Node[] {
            part(node, 0, cut, node.low, middle),
            part(node, node.isLeaf() ? cut : cut + 1, node.words.length, middle, node.high)
        };
    }

    /** A new node with the words {@code [from, to)} of another one. */
    private Node part(Node node, int from, int to, int low, int high) {
        int prefix = low == EntryList.NONE || high == EntryList.NONE ? 0 : list.sharedBytes(low, high);
        long[] words = new long[node.isLeaf() ? WIDTH : to - from];
        for (int i = from; i < to; i++) {
            words[i - from] = prefix == node.prefix ? node.words[i] : wordOf((int) node.words[i], prefix);
        }
        return new Node(
                low,
                high,
                prefix,
                words,
                node.isLeaf() ? NO_CHILDREN : Arrays.copyOfRange(node.children, from, to + 1));
    }

    private long wordOf(int entry, int prefix) {
        return word(list.fourBytes(entry, prefix) ^ Integer.MIN_VALUE, entry);
    }
}
