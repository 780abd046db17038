package io.blockdb.db.erasure;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Erasure;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.Revision;
import io.blockdb.db.copies.CopyListFile;
import io.blockdb.db.copies.FormerBackups;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.db.rules.ErasureProtection;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The erasure operations that callers request: validating and committing an erasure, waiting for it, listing erasures,
 * and finding and deleting other copies of erased values.
 *
 * <p>Threading: thread-safe.
 */
public final class ErasureOperations {
    /** Matches the names of quarantined files that contain ledger segment data. */
    private static final Pattern SEGMENT_BYTES = Pattern.compile(".*[0-9]{10}\\.seg.*");

    /** Matches the names of files that an interrupted repair left beside a segment. */
    private static final Pattern LEFT_OVER = Pattern.compile("[0-9]{10}\\.seg\\..+");

    /** The number of erasures committed in one batch. Each contains a key and a reason, and this many always fit. */
    private static final int ERASURES_PER_BATCH = 40;

    private static final int PAGE_REVISIONS = 1_000;
    private static final int PAGE_ERASURES = 1_000;
    private static final int PAGE_BYTES = 1 << 20;

    private final LedgerState state;
    private final DataDirectory directory;
    private final FileSystem fileSystem;
    private final LastBlockCache lastBlock;

    public ErasureOperations(LedgerState state, DataDirectory directory, FileSystem fileSystem) {
        this.state = state;
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.lastBlock = LastBlockCache.ofErased(state.ledger());
    }

    /**
     * Rejects an erasure unless the entry with this sequence belongs to the given table and key. Identifying the entry
     * twice guards against typing errors.
     */
    private void check(TableName table, byte[] key, long sequence) throws IOException {
        requireClientTable(table);
        long entries = state.published().entries();
        if (sequence < 0 || sequence >= entries) {
            throw notErasable("there is no entry with sequence " + sequence + ": the newest has " + (entries - 1));
        }
        EntryLeaf leaf = leaf(lastBlock.of(sequence), sequence);
        if (!leaf.table().equals(table)) {
            throw notErasable("the entry with sequence " + sequence + " belongs to table '" + leaf.table()
                    + "', not to table '" + table + "'; nothing was erased");
        }
        if (!Arrays.equals(leaf.key(), key)) {
            throw notErasable("the entry with sequence " + sequence + " belongs to another key of table '" + table
                    + "'; nothing was erased");
        }
    }

    static void requireClientTable(TableName table) {
        if (table.isSystem()) {
            throw notErasable(
                    "table '" + table + "' is BlockDB's own; its values are erased when they are replaced or revoked");
        }
    }

    /** Commits the erasure of some entries to the ledger, as one batch. */
    public interface Recorder {
        Commit erase(List<Long> sequences) throws IOException;
    }

    /**
     * Commits the erasure of one entry's value, and returns without waiting for it to be overwritten. In a Redis table,
     * it also erases the revisions that repeat the value with a different expiry, and waits for those.
     */
    public Commit erase(Supplier<ReadView> views, TableName table, byte[] key, long sequence, Recorder recorder)
            throws IOException {
        check(table, key, sequence);
        byte[] value = copiedValue(views.get(), table, key, sequence);
        Copies copies = () -> value == null ? List.of() : copies(views.get(), table, key, sequence, value);
        requireUnprotected(views.get(), table, key, sequence, copies.left());
        // Erase the copies first, so that a retry after a crash can still read the value to find them. Repeat
        // afterwards, for copies written in the meantime.
        eraseAll(copies, recorder);
        Commit erasure = recorder.erase(List.of(sequence));
        eraseAll(copies, recorder);
        return erasure;
    }

    /**
     * Fails if a legal hold or retention rule protects the newest of a value and its copies. They are erased in several
     * batches, so checking in advance avoids a partial erasure.
     */
    private void requireUnprotected(ReadView view, TableName table, byte[] key, long sequence, List<Long> copies)
            throws IOException {
        if (copies.isEmpty()) {
            return;
        }
        long youngest = Math.max(sequence, Collections.max(copies));
        String blockingReason = RetentionReader.protection(view, table)
                .blockingReason(key, lastBlock.of(youngest).header().timestamp(), view.timeMicros());
        if (blockingReason != null) {
            throw ErasureProtection.refusal(0, youngest, blockingReason);
        }
    }

    private interface Copies {
        List<Long> left() throws IOException;
    }

    private void eraseAll(Copies copies, Recorder recorder) throws IOException {
        for (List<Long> left = copies.left(); !left.isEmpty(); left = copies.left()) {
            List<Commit> erasures = new ArrayList<>();
            for (int from = 0; from < left.size(); from += ERASURES_PER_BATCH) {
                erasures.add(recorder.erase(left.subList(from, Math.min(left.size(), from + ERASURES_PER_BATCH))));
            }
            for (Commit erasure : erasures) {
                await(erasure);
            }
        }
    }

    /** Waits until the values of all erasures in a commit are overwritten in this node's ledger. */
    public void await(Commit erasure) throws IOException {
        for (int i = 0; i < erasure.entries(); i++) {
            state.index().erasures().await(erasure.sequence() + i);
        }
    }

    /**
     * Returns an entry's value if it is erasable and in a Redis table, where changing the expiry copies the value to a
     * new revision. Otherwise returns null.
     */
    private byte @Nullable [] copiedValue(ReadView view, TableName table, byte[] key, long sequence)
            throws IOException {
        List<Revision> first = ErasureWarnings.isOfRedis(table)
                        && leaf(lastBlock.of(sequence), sequence).saltLength() > 0
                ? view.history(table, key, sequence, 1, 0).revisions()
                : List.of();
        return first.isEmpty() ? null : first.get(0).value();
    }

    /**
     * Returns the sequences of the not yet erased copies of a value among its key's revisions. A revision counts as a
     * copy of its predecessor if both have the same value, and at least one has an expiry.
     */
    private List<Long> copies(ReadView view, TableName table, byte[] key, long sequence, byte[] value)
            throws IOException {
        List<Long> run = new ArrayList<>();
        boolean expiring = false;
        for (long from = 0; from >= 0; ) {
            HistoryPage page = view.history(table, key, from, PAGE_REVISIONS, PAGE_BYTES);
            for (Revision revision : page.revisions()) {
                long each = revision.sequence();
                boolean present = Arrays.equals(revision.value(), value);
                boolean same = present || revision.state() == Revision.State.ERASED;
                if (!same || !(expiring || revision.expiresAt() != 0)) {
                    if (each > sequence) {
                        return run;
                    }
                    run.clear();
                }
                if (present
                        && each != sequence
                        && leaf(lastBlock.of(each), each).saltLength() > 0) {
                    run.add(each);
                }
                expiring = same && revision.expiresAt() != 0;
            }
            from = page.next();
        }
        return run;
    }

    private static RefusedException notErasable(String message) {
        return new RefusedException(Reason.NOT_ERASABLE, List.of(0), message);
    }

    private static EntryLeaf leaf(LedgerBlock block, long sequence) throws CorruptionException {
        return block.leaf((int) (sequence - block.header().firstSequence()));
    }

    /**
     * Passes every erasure that is visible in a snapshot to the visitor, ordered by the sequence of the erased entry.
     */
    public void list(ReadView view, boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        for (long from = 0; from >= 0; ) {
            ErasurePage page = page(view, pendingOnly, Long.MAX_VALUE, from, PAGE_ERASURES);
            for (Erasure erasure : page.erasures()) {
                visitor.erasure(erasure);
            }
            from = page.next();
        }
        view.checkComplete();
    }

    /**
     * Returns one page of erasures, ordered by the sequence of the erased entry. It does not check whether corruption
     * hides the end of the ledger.
     *
     * @param pendingFrom entries of {@code _erasures} from this sequence on also count as pending
     * @param from the lowest erased sequence to include
     */
    public ErasurePage page(ReadView view, boolean pendingOnly, long pendingFrom, long from, int countMax)
            throws IOException {
        state.index().checkReadable();
        ErasureQueue queue = state.index().erasures();
        // Pending erasures are recent, so listing them can skip older SSTables.
        long since = pendingOnly ? Math.min(pendingFrom, queue.doneThrough(view.entries())) : 0;
        List<Erasure> erasures = new ArrayList<>();
        long bytes = 0;
        try (EntryCursor cursor = state.index().cursorSince(SystemTables.ERASURES, since)) {
            boolean valid = cursor.seek(SystemTables.erasureKey(from), Long.MAX_VALUE);
            for (; valid; valid = cursor.next()) {
                long sequence = cursor.sequence();
                boolean pending = sequence >= since && (sequence >= pendingFrom || queue.isPending(sequence));
                if (sequence >= view.entries() || (pendingOnly && !pending)) {
                    continue;
                }
                byte[] key = cursor.key();
                if (erasures.size() == countMax || bytes >= PAGE_BYTES) {
                    return new ErasurePage(erasures, SystemTables.erasedSequence(key, 0, key.length));
                }
                byte[] value = IndexValue.decode(cursor).read(state.ledger());
                bytes += value.length;
                erasures.add(read(sequence, key, value, pending));
            }
        }
        return new ErasurePage(erasures, -1);
    }

    private Erasure read(long sequence, byte[] key, byte[] value, boolean pending) throws IOException {
        Map<String, String> fields = SystemTables.parse(value);
        LedgerBlock block = lastBlock.of(sequence);
        try {
            return new Erasure(
                    sequence,
                    SystemTables.erasedSequence(key, 0, key.length),
                    TableName.of(fields.getOrDefault("table", "")),
                    Base64.getDecoder().decode(fields.getOrDefault("key", "")),
                    fields.getOrDefault("reason", ""),
                    leaf(block, sequence).author(),
                    block.header().timestamp(),
                    pending);
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.ERASURES.toString(), 0, 0, "entry " + sequence + " does not parse", e);
        }
    }

    /**
     * Returns where copies of an entry's value may remain, such as in backups and quarantined files. The entry must
     * exist.
     *
     * @param firstCopy the sequence of the earliest entry that contains the value. With shards, that may be its
     *     prepared write
     */
    public ErasureCopies copiesOf(ReadView view, long sequence, long firstCopy) throws IOException {
        EntryLeaf leaf = leaf(lastBlock.of(sequence), sequence);
        return copiesOf(firstCopy, ErasureWarnings.of(view, leaf.table(), leaf.key(), sequence, sequence));
    }

    ErasureCopies copiesOf(long sequence, List<String> warnings) throws IOException {
        BlockHeader written = lastBlock.of(sequence).header();
        List<Path> backups = new CopyListFile(fileSystem, directory.root()).having(written);
        List<String> all = new ArrayList<>(warnings);
        all.addAll(new FormerBackups(fileSystem, directory.root()).warningsWithoutServer(written.timestamp()));
        return new ErasureCopies(quarantined(), backups, all);
    }

    private List<Path> quarantined() throws IOException {
        List<Path> found = new ArrayList<>();
        if (fileSystem.exists(directory.quarantine())) {
            find(directory.quarantine(), found);
        }
        findInAbandonedHistories(found);
        for (String name : fileSystem.list(directory.ledger())) {
            if (LEFT_OVER.matcher(name).matches()) {
                found.add(directory.ledger().resolve(name));
            }
        }
        return List.copyOf(found);
    }

    /**
     * Adds this shard's segment files from abandoned histories. A member that abandons its history moves all its shards
     * into the quarantine directory of shard 0.
     */
    private void findInAbandonedHistories(List<Path> found) throws IOException {
        Path own = directory.root().toAbsolutePath().normalize();
        Path shards = own.getParent();
        if (shards == null || !shards.endsWith("shards")) {
            return;
        }
        Path quarantine = shards.resolveSibling("quarantine");
        for (String history : fileSystem.exists(quarantine) ? fileSystem.list(quarantine) : List.<String>of()) {
            Path copy = quarantine.resolve(history).resolve("shards").resolve(own.getFileName());
            if (history.startsWith("history-") && fileSystem.exists(copy)) {
                find(copy, found);
            }
        }
    }

    private void find(Path parent, List<Path> found) throws IOException {
        for (String name : fileSystem.list(parent)) {
            Path path = parent.resolve(name);
            if (fileSystem.isDirectory(path)) {
                find(path, found);
            } else if (SEGMENT_BYTES.matcher(name).matches()) {
                found.add(path);
            }
        }
    }

    /** Deletes all quarantined ledger data and returns the deleted files. */
    public List<Path> purgeQuarantine() throws IOException {
        state.checkWritable();
        List<Path> found = quarantined();
        for (Path file : found) {
            fileSystem.delete(file);
            Path parent = file.getParent();
            if (parent != null) {
                fileSystem.syncDirectory(parent);
            }
        }
        return found;
    }
}
