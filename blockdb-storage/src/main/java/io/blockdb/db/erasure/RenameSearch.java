package io.blockdb.db.erasure;

import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.state.ReadView;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the entries of other keys to or from which the Redis command {@code RENAME} has moved a value. The ledger does
 * not record the command, but it appears as one batch that deletes or replaces the value at one key and puts it at
 * another. The search follows such batches breadth-first, both forwards and backwards in time.
 *
 * <p>It follows values rather than keys, because otherwise a temporary key would connect all records that were renamed
 * from it. It reads a bounded number of bytes, and cannot detect a {@code COPY}, whose batch does not touch the source
 * key.
 *
 * <p>Threading: not thread-safe. Each instance performs one search.
 */
final class RenameSearch {
    private static final long BYTES_MAX = 64 << 20;

    /**
     * The fixed cost of one index lookup, which counts against {@link #BYTES_MAX} in addition to the value's length.
     */
    private static final int LOOKUP_BYTES = 4 << 10;

    private final ReadView view;
    private final LastBlockCache blocks;
    private final TableName table;
    private final byte[] key;
    private final Set<Long> seen = new HashSet<>();
    private final Deque<Long> unvisited = new ArrayDeque<>();
    private final SortedMap<Long, byte[]> found = new TreeMap<>();
    private long bytesRead;
    private long lastHeight = -1;

    private record Write(long sequence, byte[] key, boolean isDelete) {}

    RenameSearch(ReadView view, TableName table, byte[] key) {
        this.view = view;
        this.blocks = new LastBlockCache(view.state().ledger());
        this.table = table;
        this.key = key;
    }

    /**
     * Traces the key's values from sequence {@code first} to {@code last}, inclusive, starting with the newest.
     *
     * @return the entries of other keys that still contain one of the values, as a map from sequence to key
     */
    SortedMap<Long, byte[]> from(long first, long last) throws IOException {
        Revision own = upTo(key, last);
        for (; own != null && own.sequence() >= first && hasBudget(); own = upTo(key, own.sequence() - 1)) {
            add(own);
            while (!unvisited.isEmpty() && hasBudget()) {
                visit(unvisited.remove());
            }
        }
        return found;
    }

    private boolean hasBudget() {
        return bytesRead < BYTES_MAX;
    }

    private void add(Revision revision) {
        if (revision.state() != Revision.State.DELETED && seen.add(revision.sequence())) {
            unvisited.add(revision.sequence());
            if (revision.value() != null && !Arrays.equals(revision.key(), key)) {
                found.put(revision.sequence(), revision.key());
            }
        }
    }

    /**
     * Enqueues the revisions to or from which a put's value may have moved. The value may have come from any revision
     * that the put's batch replaced. It may have gone to any put in the later batch that replaced this put.
     */
    private void visit(long sequence) throws IOException {
        byte[] holder = leaf(sequence).key();
        Revision put = upTo(holder, sequence);
        for (Write source : batchOf(sequence)) {
            Revision replaced = hasBudget() ? upTo(source.key, source.sequence - 1) : null;
            if (replaced != null && put != null && mayHaveMoved(replaced, source.isDelete, put)) {
                add(replaced);
            }
        }
        Revision next = only(view.history(table, holder, sequence + 1, 1, 0).revisions());
        if (put == null || next == null) {
            return;
        }
        for (Write target : batchOf(next.sequence())) {
            Revision written = hasBudget() && !target.isDelete ? upTo(target.key, target.sequence) : null;
            if (written != null && mayHaveMoved(put, next.state() == Revision.State.DELETED, written)) {
                add(written);
            }
        }
    }

    /**
     * Returns whether the put {@code to} may have received its value from the revision {@code from}, which was replaced
     * in the batch of {@code to}. If the source was deleted or has the same key, its value need only be a prefix,
     * because of {@code APPEND}. Otherwise the values must be equal, since batches often overwrite unrelated keys. If a
     * value is erased, equal lengths count instead, but only after a delete or a change of the expiry.
     *
     * @param deleted whether the batch deleted the key of {@code from}
     */
    private boolean mayHaveMoved(Revision from, boolean deleted, Revision to) throws IOException {
        if (from.state() == Revision.State.DELETED) {
            return false;
        }
        boolean sameKey = Arrays.equals(from.key(), to.key());
        byte[] old = from.value();
        byte[] fresh = to.value();
        if (old == null || fresh == null) {
            boolean newExpiry = sameKey && old == null && fresh == null && from.expiresAt() != to.expiresAt();
            return (deleted || newExpiry)
                    && leaf(from.sequence()).valueLength()
                            == leaf(to.sequence()).valueLength();
        }
        int compared = deleted || sameKey ? Math.min(old.length, fresh.length) : fresh.length;
        return old.length > 0 && Arrays.equals(old, 0, old.length, fresh, 0, compared);
    }

    /** Returns a key's newest revision at or before a sequence, or null. */
    private @Nullable Revision upTo(byte[] of, long sequence) throws IOException {
        return only(view.reversedHistory(table, of, sequence, 1, 0).revisions());
    }

    private @Nullable Revision only(List<Revision> page) {
        Revision revision = page.isEmpty() ? null : page.get(0);
        byte[] value = revision == null ? null : revision.value();
        bytesRead += LOOKUP_BYTES + (value == null ? 0 : value.length);
        return revision;
    }

    /** Returns the writes to this table in the batch that contains an entry, including that entry. */
    private List<Write> batchOf(long sequence) throws IOException {
        LedgerBlock block = blockOf(sequence);
        long first = block.header().firstSequence();
        int index = (int) (sequence - first);
        while (index > 0 && block.leaf(index - 1).joined()) {
            index--;
        }
        List<Write> writes = new ArrayList<>();
        for (boolean more = true; more; index++) {
            EntryLeaf leaf = block.leaf(index);
            if (leaf.isOf(table)) {
                writes.add(new Write(first + index, leaf.key(), leaf.kind() == EntryLeaf.KIND_DELETE));
            }
            more = leaf.joined();
        }
        return writes;
    }

    private EntryLeaf leaf(long sequence) throws IOException {
        LedgerBlock block = blockOf(sequence);
        return block.leaf((int) (sequence - block.header().firstSequence()));
    }

    private LedgerBlock blockOf(long sequence) throws IOException {
        LedgerBlock block = blocks.of(sequence);
        bytesRead += block.header().height() == lastHeight ? 0 : block.frameLength();
        lastHeight = block.header().height();
        return block;
    }
}
