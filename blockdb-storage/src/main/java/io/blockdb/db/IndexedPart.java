package io.blockdb.db;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.index.FieldEntry;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Reads a part of the ledger for some indexes. If there is much to read, a second thread takes half of the blocks.
 *
 * <p>Threading: one thread at a time.
 */
final class IndexedPart {
    /** The number of entries of the ledger after which the part ends. */
    private static final int ENTRIES_MAX = 32_000;

    /** The number of bytes of the ledger after which the part ends. Arrays of small numbers take thirty times as much in memory. */
    private static final long BYTES_MAX = 2 << 20;

    /** With fewer entries, a second thread is not worth its cost. */
    private static final int ENTRIES_MIN_FOR_THREAD = 2_000;

    /** Not the common pool: the program's writers may fill that, and they wait for unique indexes. */
    private static final Executor THREADS = task -> new Thread(task, "blockdb-find-part").start();

    private final List<DeclaredIndex> indexes;
    private final List<Half> halves = new ArrayList<>();

    /** @param indexes which all have come to the beginning of the part */
    IndexedPart(List<DeclaredIndex> indexes) {
        this.indexes = indexes;
    }

    /** Reads blocks until the part has grown enough or has reached a sequence, and closes the cursor. Returns the end of the part. */
    LedgerPoint read(LedgerCursor cursor, long end) throws IOException {
        List<LedgerBlock> blocks = new ArrayList<>();
        long entries = 0;
        try (cursor) {
            for (long bytes = 0;
                    entries < ENTRIES_MAX && bytes < BYTES_MAX && cursor.point().entries() < end; ) {
                LedgerBlock block = cursor.next();
                if (block == null) {
                    break;
                }
                blocks.add(block);
                bytes += block.frameLength();
                entries += block.entryCount();
            }
        }
        Half first = new Half(indexes);
        halves.add(first);
        if (entries < ENTRIES_MIN_FOR_THREAD || blocks.size() == 1) {
            first.read(blocks);
            return cursor.point();
        }
        Half second = new Half(indexes);
        halves.add(second);
        int middle = blocks.size() / 2;
        CompletableFuture<Void> reading =
                CompletableFuture.runAsync(() -> second.readUnchecked(blocks.subList(middle, blocks.size())), THREADS);
        try {
            first.read(blocks.subList(0, middle));
        } finally {
            join(reading);
        }
        return cursor.point();
    }

    /** As {@link #add} with files, in another thread. The caller must {@link #join} it. */
    CompletableFuture<Void> writeAsync(LedgerPoint end) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        add(end, true);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                THREADS);
    }

    static void join(CompletableFuture<Void> work) throws IOException {
        try {
            work.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof UncheckedIOException unchecked) {
                throw unchecked.getCause();
            }
            throw e;
        }
    }

    /** How many entries the part has for the indexes. */
    int entries() {
        return halves.stream()
                .flatMap(half -> half.targets.stream())
                .mapToInt(target -> target.entries().size())
                .sum();
    }

    /**
     * Gives the entries to the indexes.
     *
     * @param many whether each index writes them to a file at once
     */
    void add(LedgerPoint end, boolean many) throws IOException {
        boolean erasable = halves.stream().anyMatch(half -> half.erasable);
        for (int i = 0; i < indexes.size(); i++) {
            List<List<FieldEntry>> found = new ArrayList<>();
            for (Half half : halves) {
                if (half.odd) {
                    indexes.get(i).addsOdd();
                }
                found.add(half.targets.get(i).entries());
            }
            if (many) {
                indexes.get(i).index().addFile(found, erasable, end);
            } else {
                indexes.get(i).index().add(found, erasable, end);
            }
        }
    }

    /** An index, with what the part has for it. */
    private record Target(IndexKeys keys, List<FieldEntry> entries) {}

    /** What one thread reads. */
    private static final class Half {
        private final List<Target> targets = new ArrayList<>();
        private final Map<TableName, List<Target>> byTable = new HashMap<>();
        private boolean erasable;
        private boolean odd;

        Half(List<DeclaredIndex> indexes) {
            for (DeclaredIndex each : indexes) {
                Target target = new Target(each.keys(), new ArrayList<>());
                targets.add(target);
                byTable.computeIfAbsent(each.table(), unused -> new ArrayList<>())
                        .add(target);
            }
        }

        void readUnchecked(List<LedgerBlock> blocks) {
            try {
                read(blocks);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void read(List<LedgerBlock> blocks) throws IOException {
            for (LedgerBlock block : blocks) {
                read(block);
            }
        }

        private void read(LedgerBlock block) throws IOException {
            TableName table = null;
            List<Target> wanted = null;
            for (int i = 0; i < block.entryCount(); i++) {
                EntryLeaf leaf = block.leaf(i);
                if (table == null || !leaf.isOf(table)) {
                    table = leaf.table();
                    wanted = byTable.get(table);
                }
                if (wanted != null && leaf.kind() == EntryLeaf.KIND_PUT) {
                    erasable |= leaf.saltLength() > 0;
                    add(wanted, leaf, block.header().firstSequence() + i, block.value(i));
                }
            }
        }

        private void add(List<Target> wanted, EntryLeaf leaf, long sequence, StoredValue value) {
            if (value.isErased()) {
                return;
            }
            byte[] key = leaf.key();
            for (Target target : wanted) {
                List<IndexKeys.Pair> pairs = target.keys().of(key, sequence, value.value());
                for (int i = 0; i < pairs.size(); i++) {
                    IndexKeys.Pair pair = pairs.get(i);
                    odd |= IndexKeys.isOdd(pair.key());
                    target.entries().add(new FieldEntry(pair.key(), sequence, pair.value()));
                }
            }
        }
    }
}
