package io.blockdb.sstable;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.KeyBytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An index page (an inner node of an SSTable's page tree) in memory. It has an abbreviated separator for each child, so
 * most searches need not decode the page. It also holds direct references to the children that are in the
 * {@link PageCache}.
 *
 * <p>Threading: immutable, except for the fields that the cache maintains.
 */
final class IndexPage extends SstablePage {

    /** The heap bytes per child: its abbreviated separator, the offset of its entry, and a reference. */
    private static final int CHILD_BYTES = 20;

    /** Direct references to the child pages that are cached; null for the others. Only the cache changes this array. */
    final @Nullable SstablePage[] children;

    /**
     * The common prefix of all separators except the last. The last separator of a file has a single byte, and would
     * shorten the prefix to almost nothing.
     */
    private final byte[] prefix;

    /** The abbreviated key ({@link #word}) after the common prefix, for each separator except the last. */
    private final long[] words;

    private final int[] entryOffsets;

    IndexPage(SstablePage content) throws CorruptionException {
        super(content);
        SstablePageCursor cursor = new SstablePageCursor(true);
        cursor.reset(content);
        int count = 0;
        long previousEnd = 0;
        for (cursor.first(); cursor.valid(); cursor.next()) {
            FrameRef child = cursor.child();
            if (child.offset() < previousEnd) {
                throw content.corrupt("expected child " + count + " at or after " + previousEnd + ", found " + child);
            }
            previousEnd = child.end();
            count++;
        }
        this.prefix = prefix(cursor);
        this.children = new SstablePage[count];
        this.entryOffsets = new int[count];
        this.words = new long[count - 1];
        cursor.first();
        for (int i = 0; i < words.length; i++) {
            words[i] = word(cursor.key(), prefix.length, cursor.keyLength());
            cursor.next();
            entryOffsets[i + 1] = cursor.entryAt();
        }
    }

    private static byte[] prefix(SstablePageCursor cursor) throws CorruptionException {
        cursor.first();
        byte[] first = Arrays.copyOf(cursor.key(), cursor.keyLength());
        cursor.last();
        int length = cursor.previous() ? Math.min(first.length, cursor.keyLength()) : 0;
        return Arrays.copyOf(first, KeyBytes.shared(first, 0, cursor.key(), 0, length));
    }

    int lastChild() {
        return words.length;
    }

    /**
     * Returns the position of the first child whose separator is at or after (target, sequence), or of the last child
     * if there is none.
     */
    int childFor(byte[] target, int length, long sequence) throws CorruptionException {
        int order = KeyBytes.compare(target, 0, Math.min(length, prefix.length), prefix, 0, prefix.length);
        if (order != 0) {
            return order < 0 ? 0 : lastChild();
        }
        long word = word(target, prefix.length, length);
        int child = countLess(words, word);
        if (child == lastChild() || words[child] != word) {
            return child;
        }
        SstablePageCursor cursor = new SstablePageCursor(false);
        cursor.reset(this);
        child = cursor.seek(target, length, sequence)
                ? Arrays.binarySearch(entryOffsets, cursor.entryAt())
                : lastChild();
        if (child < 0) {
            throw corrupt("a restart is not at an entry");
        }
        return child;
    }

    /** Returns the location of a child page in the file. */
    FrameRef frameOf(int child) throws CorruptionException {
        SstablePageCursor cursor = new SstablePageCursor(false);
        cursor.reset(this);
        return cursor.childAt(entryOffsets[child]);
    }

    @Override
    long memoryBytes() {
        return super.memoryBytes() + prefix.length + (long) children.length * CHILD_BYTES;
    }
}
