package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.memory.CacheGroup;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.ErasedSpace;
import io.blockdb.segments.SegmentCreationException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The hash chain of blocks, which is also the database's write-ahead log (WAL). Appends blocks to segment files, and
 * reads them by height, by sequence number or sequentially. Written data never changes, except when a value is erased.
 * There is no separate WAL, because two logs can disagree, and everything would be written and synced twice.
 *
 * <p>Invariants: heights and sequences have no gaps; {@code syncedBlocks() <= head().blocks()}; a segment is sealed and
 * synced before the next one is created. After a failed write or fsync the ledger rejects all appends, because the
 * state on disk is unknown until the ledger is reopened.
 *
 * <p>Threading: only the committer (the holder of the commit lock) calls {@link #append} and {@link #rollSegment}. Any
 * thread may call {@link #sync} and read.
 */
public final class Ledger implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Ledger.class);

    private final Environment environment;
    private final Path directory;
    private final LedgerOptions options;
    private final SegmentPool pool;
    private final BlockLookup lookup;
    private final List<String> recoveryNotes;
    private final boolean clean;

    /**
     * The height from which {@link #replayFrom} must verify value checksums, because recovery has skipped that check.
     * {@link Long#MAX_VALUE} if recovery skipped no block.
     */
    private final long skippedFrom;

    /**
     * The end of the ledger when it was opened, if the {@code HEAD} file already records that point; otherwise null. An
     * unchanged ledger does not rewrite the file when it closes.
     */
    private final @Nullable LedgerPoint recordedHead;

    private final @Nullable CorruptionException corruption;
    private final @Nullable String unfinished;
    private final FrameEncoder encoder;
    /** Held while the {@code HEAD} file is rewritten. */
    private final Object recordLock = new Object();
    /** Held while a read-only ledger opens its Merkle tree or advances {@link #head}. */
    private final Object followLock = new Object();

    /**
     * The point after the last block, or null if the ledger is empty. Written by the committer or by {@link #refresh},
     * and read by any thread.
     */
    private volatile @Nullable LedgerPoint head;

    /**
     * The Merkle tree over the block hashes. A writable ledger opens it at once. In a read-only ledger it is null until
     * first use.
     */
    private volatile @Nullable LedgerTree tree;

    private final ActiveSegment last;
    private final DiskSpaceGuard diskSpace;
    private final ErasedSpace erasedSpace;
    private final PackedSegments packed;

    private Ledger(
            Environment environment,
            Path directory,
            LedgerOptions options,
            LedgerRecovery.RecoveryResult recovered,
            SegmentPool pool,
            @Nullable LedgerTree tree,
            List<String> notes,
            @Nullable SegmentWriter writer) {
        this.environment = environment;
        this.directory = directory;
        this.options = options;
        this.pool = pool;
        this.tree = tree;
        this.recoveryNotes = List.copyOf(notes);
        this.clean = recovered.clean();
        this.skippedFrom = recovered.skipped() ? recovered.checkedFrom() : Long.MAX_VALUE;
        this.recordedHead = recovered.clean() ? recovered.end() : null;
        this.corruption = recovered.damage();
        this.unfinished = recovered.unfinished();
        this.lookup = new BlockLookup(pool, corruption);
        this.diskSpace = new DiskSpaceGuard(environment.fileSystem(), directory, options.diskReserve());
        this.erasedSpace = new ErasedSpace(environment.fileSystem(), directory, pool::last);
        this.packed = new PackedSegments(environment.fileSystem(), directory, pool);
        this.encoder = new FrameEncoder(options.inlineValueLimit());
        this.head = recovered.end();
        this.last = new ActiveSegment(recovered, writer, options.readOnly());
    }

    /**
     * Opens the ledger in an existing directory and, unless it is read-only, truncates any torn write at its end.
     *
     * @param quarantine the directory that receives a copy of truncated data
     * @param known a point up to which this ledger is known to be synced, for example from the manifest; or null
     * @param signed supplies the number of signed blocks, which the ledger must contain
     * @throws CorruptionException if the ledger is corrupt and is opened for writing. A read-only ledger can be read up
     *     to the corruption, which {@link #damage} returns
     * @throws io.blockdb.base.UnsupportedFormatException if the ledger has a newer format; nothing was changed
     */
    public static Ledger open(
            Environment environment,
            Path directory,
            Path quarantine,
            LedgerOptions options,
            @Nullable LedgerPoint known,
            SignedEvidence signed)
            throws IOException {
        LedgerRecovery.RecoveryResult recovered = LedgerRecovery.run(
                environment.fileSystem(), directory, quarantine, options.readOnly(), false, known, signed);
        return open(environment, directory, options, recovered);
    }

    /**
     * Opens the ledger like {@link #open}, but lets crash recovery skip blocks that are known to be synced. Before any
     * other use, the caller must read all blocks after {@code known} with {@link #replayFrom}, which makes the skipped
     * checks. Those blocks are thus checked once instead of twice.
     */
    public static Ledger openForReplay(
            Environment environment,
            Path directory,
            Path quarantine,
            LedgerOptions options,
            @Nullable LedgerPoint known,
            SignedEvidence signed)
            throws IOException {
        // A read-only open skips no blocks, because it must find where any corruption begins.
        boolean readOnly = options.readOnly();
        LedgerRecovery.RecoveryResult recovered =
                LedgerRecovery.run(environment.fileSystem(), directory, quarantine, readOnly, !readOnly, known, signed);
        return open(environment, directory, options, recovered);
    }

    private static Ledger open(
            Environment environment, Path directory, LedgerOptions options, LedgerRecovery.RecoveryResult recovered)
            throws IOException {
        FileSystem fileSystem = environment.fileSystem();
        SegmentPool pool = new SegmentPool(fileSystem, directory, options.openSegmentsMax(), recovered.lastSegment());
        SegmentWriter writer = null;
        LedgerPoint end = recovered.end();
        if (end != null && !recovered.sealed() && !options.readOnly()) {
            try (Segment segment = pool.acquire(recovered.lastSegment())) {
                writer = SegmentWriter.open(
                        fileSystem,
                        segment.path(),
                        segment.header(),
                        end.place().offset());
            } catch (IOException | RuntimeException e) {
                pool.close();
                throw e;
            }
        }
        List<String> notes = new ArrayList<>(recovered.notes());
        LedgerTree tree = options.readOnly()
                ? null
                : LedgerTree.open(
                        fileSystem, directory, false, pool, end, recovered.checkedFrom(), recovered.clean(), notes);
        if (tree != null && end != null && !recovered.skipped()) {
            tree.record(end);
        }
        return new Ledger(environment, directory, options, recovered, pool, tree, notes, writer);
    }

    /**
     * Returns the ledger id from the first valid segment header in a directory, or null if there is none. Modifies
     * nothing.
     */
    public static @Nullable LedgerId idOf(FileSystem fileSystem, Path directory) throws IOException {
        return SegmentPool.ledgerId(fileSystem, directory);
    }

    /** Returns the point after the last appended block, or null if the ledger is empty. */
    public @Nullable LedgerPoint head() {
        return head;
    }

    /**
     * Returns the Merkle tree over the block hashes. A read-only ledger opens the tree on first use, and extends it to
     * the current head.
     */
    public LedgerTree tree() {
        LedgerTree known = tree;
        if (known == null) {
            synchronized (followLock) {
                known = tree;
                if (known == null) {
                    FileSystem files = environment.fileSystem();
                    List<String> notes = new ArrayList<>();
                    known = LedgerTree.open(files, directory, true, pool, head, Long.MAX_VALUE, clean, notes);
                    tree = known;
                }
            }
        }
        LedgerPoint end = head;
        if (options.readOnly() && end != null) {
            known.follow(end);
        }
        return known;
    }

    /** Returns the ledger's id, from the last segment's header. The ledger must not be empty. */
    public LedgerId ledgerId() throws IOException {
        return pool.header(pool.last()).ledgerId();
    }

    /** Returns the approximate number of bytes appended since the last fsync. Thread-safe. */
    public long unsyncedBytes() {
        return last.unsyncedBytes(head);
    }

    /** Returns the number of blocks that are known to be durable. More blocks may be readable. */
    public long syncedBlocks() {
        return last.syncedBlocks();
    }

    /**
     * Returns messages about the problems that recovery found and repaired when the ledger was opened, one sentence
     * each.
     */
    public List<String> recoveryNotes() {
        return recoveryNotes;
    }

    /**
     * Returns whether the ledger, when it was opened, ended where its {@code HEAD} file says and had no torn write, as
     * after a clean shutdown.
     */
    public boolean wasClean() {
        return clean;
    }

    /**
     * Returns the corruption that makes the ledger unreadable after {@link #head}. Null if the ledger is intact, and
     * always null if it is open for writing.
     */
    public @Nullable CorruptionException damage() {
        return corruption;
    }

    /**
     * Returns a message about the incomplete write that a read-only open found at the end of the ledger, or null if it
     * found none. Either another process was still writing, or a crash tore the write.
     */
    public @Nullable String unfinished() {
        return unfinished;
    }

    /** Returns the write or fsync failure that has made the ledger reject all appends, or null if there was none. */
    public @Nullable IOException failure() {
        return last.failure();
    }

    /**
     * The result of an append.
     *
     * @param header the block's header
     * @param hash the block's hash
     * @param place the location of the block's frame
     */
    public record AppendResult(BlockHeader header, Hash hash, BlockPlace place) {}

    /**
     * Appends a block without syncing it.
     *
     * @param header the block's header, which must follow {@link #head}
     * @param entries the block's entries, as many as the header states
     * @param position the block's position in the consensus log, or {@link Position#NONE}
     * @throws DiskFullException if the disk has too little free space; nothing was changed
     * @throws IllegalArgumentException if the block exceeds the size limits; nothing was changed
     * @throws IOException if the write failed, after which the ledger rejects all appends. If only the creation of a
     *     new segment failed, no block was written, {@link #failure} stays null, and the next append tries again
     */
    public AppendResult append(BlockHeader header, List<BlockEntry> entries, Position position) throws IOException {
        return append(header, entries, position, null);
    }

    /**
     * Appends a block without syncing it, reusing work that the writer did outside the commit lock. Otherwise the same
     * as {@link #append(BlockHeader, List, Position)}.
     *
     * @param prepared the precomputed parts of exactly these entries, or null
     */
    public AppendResult append(
            BlockHeader header, List<BlockEntry> entries, Position position, @Nullable PreparedBlock prepared)
            throws IOException {
        last.checkAppendable();
        LedgerPoint end = head;
        LedgerPoint before = end == null ? GENESIS : end;
        assert header.entryCount() == entries.size() : header;
        assert header.height() == before.blocks() : header;
        assert header.firstSequence() == before.entries() : header;
        assert header.previousHash().equals(before.lastHash()) : header;
        SegmentWriter current = last.writer();
        long needed = DiskSpaceGuard.upperBound(entries) - (current == null ? 0 : current.ahead());
        if (diskSpace.allowed() < needed) {
            diskSpace.check(needed, tree().spaceWanted());
        }
        try {
            if (current != null && position.equals(Position.NONE)) {
                ByteWriter frame = encoder.encodeShort(current, header, entries, last.syncedBlocks());
                if (frame != null && fits(current, frame.size())) {
                    return appendFrame(current, frame, header, position);
                }
            }
            SegmentWriter segment = segmentFor(before, header, encoder.encode(header, entries, prepared));
            ByteWriter frame = encoder.placed(segment.header().nonce(), segment.end(), last.syncedBlocks(), position);
            return appendFrame(segment, frame, header, position);
        } catch (DiskFullException | SegmentCreationException e) {
            diskSpace.forceRecheck();
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            last.fail(e);
            throw e;
        } finally {
            encoder.release();
        }
    }

    private AppendResult appendFrame(SegmentWriter segment, ByteWriter frame, BlockHeader header, Position position)
            throws IOException {
        BlockPlace place = segment.next();
        diskSpace.take(segment.append(frame, lengthMax(segment)) + TreeNodes.BYTES_PER_LEAF);
        pool.frames().appended(segment.header(), header, place);
        Hash hash = header.hash();
        tree().append(hash);
        head = new LedgerPoint(
                header.height() + 1,
                header.firstSequence() + header.entryCount(),
                hash,
                header.timestamp(),
                position,
                segment.next());
        return new AppendResult(header, hash, place);
    }

    /**
     * Returns the length up to which a segment may be preallocated with zeros, without exceeding the segment size or
     * using reserved disk space.
     */
    private long lengthMax(SegmentWriter segment) {
        return Math.min(options.segmentSize(), segment.end() + segment.ahead() + diskSpace.allowed());
    }

    private boolean fits(SegmentWriter segment, int frameLength) {
        return segment.end() + frameLength + SegmentFormat.SEAL_LENGTH <= options.segmentSize() || !segment.hasFrames();
    }

    /**
     * Returns the last segment if a frame of this length fits into it. Otherwise seals that segment and begins a new
     * one.
     */
    private SegmentWriter segmentFor(LedgerPoint before, BlockHeader header, int frameLength) throws IOException {
        SegmentWriter current = last.writer();
        return current != null && fits(current, frameLength) ? current : beginSegment(before, header.ledgerId());
    }

    /**
     * Seals the last segment, which must contain a block, and begins an empty one. I/O failures have the same effects
     * as in {@link #append}.
     */
    public void rollSegment() throws IOException {
        last.checkAppendable();
        LedgerId id = ledgerId();
        try {
            beginSegment(Objects.requireNonNull(head), id);
        } catch (DiskFullException | SegmentCreationException e) {
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            last.fail(e);
            throw e;
        }
    }

    /**
     * Returns the location of the value of entry {@code index} in the block that was just appended, or null if the
     * value is stored inline instead of in its own frame.
     */
    public @Nullable ValueLocation appendedValuePlace(AppendResult block, int index, BlockEntry entry) {
        int offset = encoder.valueOffset(index);
        if (offset == 0) {
            return null;
        }
        return new ValueLocation(
                block.place().segment(), block.place().offset() + offset, entry.valueLength(), entry.saltLength());
    }

    /** The genesis point: the start of the ledger, before block 0. */
    public static final LedgerPoint GENESIS = new LedgerPoint(0, 0, Hash.ZERO, 0, Position.NONE, Segment.beginOf(1));

    /**
     * Sets how many bytes appends must leave free, in addition to the reserve, for the writes of other components.
     *
     * <p>Threading: confined to the committer (the holder of the commit lock).
     */
    public void keepFree(long bytes) {
        diskSpace.keepFree(bytes);
    }

    private SegmentWriter beginSegment(LedgerPoint before, LedgerId id) throws IOException {
        last.sealSegment(before);
        SegmentWriter created = SegmentWriter.create(environment, directory, pool.last() + 1, before, id);
        last.begin(created);
        pool.begun(created.header());
        return created;
    }

    /**
     * Makes all blocks that were appended before the call durable.
     *
     * @throws IOException if the fsync failed. The ledger then rejects all writes, and never retries the fsync
     */
    public void sync() throws IOException {
        last.sync(this::head);
        if (!options.readOnly()) {
            tree().settle();
        }
    }

    /**
     * Advances the head of a read-only ledger to the newest block that another process has written.
     *
     * @param known a synced point from which to scan, which must not be before the head; null if the ledger is empty
     * @return the new head, or null if the ledger is still empty
     * @throws CorruptionException if the ledger is corrupt after {@code known}, or was replaced by another ledger. The
     *     head is then unchanged
     */
    public @Nullable LedgerPoint refresh(@Nullable LedgerPoint known) throws IOException {
        LedgerRecovery.RecoveryResult recovered =
                LedgerRecovery.run(environment.fileSystem(), directory, directory, true, false, known, blocks -> 0);
        if (recovered.damage() != null) {
            throw recovered.damage();
        }
        synchronized (followLock) {
            LedgerPoint before = head;
            LedgerPoint end = recovered.end();
            if (end != null && (before == null || end.blocks() > before.blocks())) {
                pool.follow(recovered.lastSegment());
                last.followed(recovered.durableBlocks());
                head = end;
            }
            return head;
        }
    }

    /**
     * Reads the block at a height, including all its values.
     *
     * @throws IllegalArgumentException if the ledger has no block at that height
     */
    public LedgerBlock blockAtHeight(long height) throws IOException {
        return lookup.atHeight(head, height, SegmentReader::blockAt);
    }

    /** Reads the block at a height, without the values that have their own frames. */
    public LedgerBlock bodyAtHeight(long height) throws IOException {
        return lookup.atHeight(head, height, SegmentReader::bodyAt);
    }

    /** Reads the block that contains a sequence number, including all its values. */
    public LedgerBlock blockOfSequence(long sequence) throws IOException {
        return lookup.ofSequence(head, sequence, SegmentReader::blockAt);
    }

    /**
     * Reads the block that contains a sequence number, without the values that have their own frames. Use
     * {@link #value} to read those.
     */
    public LedgerBlock bodyOfSequence(long sequence) throws IOException {
        return lookup.ofSequence(head, sequence, SegmentReader::bodyAt);
    }

    /**
     * Reads the block that contains {@code sequence} and some blocks directly before it, for a caller that iterates
     * backwards. They are returned in ascending order, without the values that have their own frames.
     */
    public List<LedgerBlock> bodiesUpTo(long sequence) throws IOException {
        return lookup.bodiesUpTo(head, sequence);
    }

    /**
     * Reads the block that contains {@code sequence} and some blocks after it, at most up to the one that contains
     * sequence {@code last}. They lack the values that have their own frames.
     */
    public List<LedgerBlock> bodiesFrom(long sequence, long last) throws IOException {
        return lookup.bodiesFrom(head, sequence, last);
    }

    /**
     * Returns a cursor over the blocks from {@code start} to the current head. The cursor does not report corruption
     * after the head, so check {@link #damage} for that.
     */
    public LedgerCursor blocksFrom(LedgerPoint start) {
        return new LedgerCursor(pool, start, head, null, null);
    }

    /**
     * Returns a cursor for replaying the blocks from {@code start} on. The cursor also makes the checks that
     * {@link #openForReplay} skipped. The blocks may lack the values that have their own frames.
     */
    public LedgerCursor replayFrom(LedgerPoint start) {
        return blocksFrom(start).replayingWithChecksFrom(skippedFrom);
    }

    /**
     * Returns a cursor over the blocks from {@code start} to the current head. The cursor hides erased values, even if
     * they are still on disk. If the ledger is corrupt after its head, the cursor throws {@link #damage} instead of
     * ending.
     */
    public LedgerCursor blocksFrom(LedgerPoint start, ErasedValues erased) {
        return new LedgerCursor(pool, start, head, erased, corruption);
    }

    /**
     * Returns the point before the block at {@code height}. The height may also equal the number of blocks, which gives
     * the head.
     */
    public LedgerPoint pointAt(long height) throws IOException {
        if (height == 0) {
            return GENESIS;
        }
        LedgerPoint end = head;
        if (end != null && height == end.blocks()) {
            return end;
        }
        return bodyAtHeight(height - 1).pointBehind();
    }

    /** Reads a value that has its own frame. */
    public StoredValue value(ValueLocation location) throws IOException {
        try (Segment segment = pool.acquire(location.segment())) {
            return segment.readValue(location);
        }
    }

    /** Creates a reader that fetches several values at once, which speeds up scans. */
    public ValueBatch valueBatch() {
        return new ValueBatch(pool);
    }

    public DiskPrefetcher diskPrefetcher() {
        return pool.prefetcher();
    }

    /**
     * Returns the group in which to create caches of this ledger's data. Their memory is released when the ledger is
     * closed.
     */
    public CacheGroup caches() {
        return pool.caches;
    }

    public FrameIndexes frameIndexes() {
        return pool.frames();
    }

    public PackedSegments packed() {
        return packed;
    }

    /** Returns the per-segment estimates of the disk space that erased values still occupy. */
    public ErasedSpace erasedSpace() {
        return erasedSpace;
    }

    /** Returns an object that computes statistics about the segment files and their growth. */
    public LedgerFileStats fileStats() {
        return new LedgerFileStats(environment.fileSystem(), directory, pool, this::head);
    }

    /**
     * Returns how many more bytes can be appended before writes are rejected, if {@code keptFree} bytes must stay free
     * in addition to the reserve. The result is never negative.
     */
    public long writableBytes(long keptFree) throws IOException {
        return diskSpace.writable(keptFree + tree().spaceWanted());
    }

    /**
     * Syncs the ledger and records its end in the {@code HEAD} file, as a clean close does. Call this before deleting
     * other evidence of the ledger's length, or before overwriting data that recovery could mistake for a torn write.
     *
     * @throws IOException if the ledger cannot be synced, or the file cannot be written
     */
    public void recordHead() throws IOException {
        synchronized (recordLock) {
            LedgerPoint end = head;
            sync();
            if (end != null) {
                HeadFormat.write(environment.fileSystem(), directory, end);
            }
        }
    }

    /**
     * Overwrites values and their salts on disk, and syncs the segments. A crash may leave these values partly
     * overwritten, but affects no other bytes. The caller must first make the {@code _erasures} entries durable with
     * {@link #recordHead}.
     *
     * <p>Threading: one thread at a time, concurrently with readers and the committer. While this method syncs a
     * segment, {@link #sync} waits.
     *
     * @param sequences the sequence numbers of the entries whose values are to be erased
     * @return the sequence numbers of the values that could not be located, each with the reason. All other values are
     *     overwritten
     * @throws IOException if a read or write failed, after which the call can be repeated; or if an fsync failed, after
     *     which the ledger rejects all writes
     */
    public Map<Long, CorruptionException> eraseValues(SortedSet<Long> sequences) throws IOException {
        last.checkAppendable();
        try (ValueEraser eraser = new ValueEraser(environment.fileSystem(), directory, erasedSpace, packed.gate())) {
            return eraser.erase(sequences, head, this::bodiesFrom, last::syncErased);
        }
    }

    /**
     * Persists the ledger's Merkle tree up to {@code synced}, if the tree has grown enough since it was last persisted.
     * A failure disables the tree, but not the ledger.
     *
     * @param synced a point up to which the ledger is synced
     */
    public void recordTree(LedgerPoint synced) {
        tree().record(synced);
    }

    /**
     * Closes the ledger. Unless it is read-only or a write has failed, first syncs all blocks and records the clean
     * shutdown in the {@code HEAD} file. Idempotent.
     */
    @Override
    public void close() throws IOException {
        if (last.isClosed()) {
            return;
        }
        try {
            LedgerPoint end = head;
            if (!options.readOnly() && last.failure() == null && end != null && !end.equals(recordedHead)) {
                sync();
                recordCleanClose(end);
            }
            last.cutAhead();
        } finally {
            abandon();
        }
    }

    /**
     * Writes the {@code HEAD} file, unless the disk is full. The blocks are already synced, so a failed close would
     * make the caller repeat writes that are durable. Without the new file, the next open recovers as after a crash.
     */
    private void recordCleanClose(LedgerPoint end) throws IOException {
        try {
            synchronized (recordLock) {
                HeadFormat.write(environment.fileSystem(), directory, end);
            }
            tree().record(end);
        } catch (IOException e) {
            if (!Volumes.isOutOfSpace(e)) {
                throw e;
            }
            LOG.warn("all writes are synced, but the disk is too full to record the clean close: {}", e.getMessage());
        }
    }

    /** Closes the files without syncing or writing anything, for example because the database could not be opened. */
    public void abandon() throws IOException {
        LedgerTree openTree = tree;
        try (pool;
                openTree) {
            last.close();
        }
    }
}
