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

/**
 * Appends blocks, and reads them by height, by sequence number, or in order. Written data never changes, except when a
 * value is erased.
 *
 * <p>Invariants: heights and sequences are gap-free; {@code syncedBlocks() <= head().blocks()}; a segment is sealed and
 * synced before the next one is created. After a failed write or sync the ledger accepts no more appends, because the
 * state on disk is unknown until the ledger is opened again.
 *
 * <p>Threading: {@link #append} and {@link #rollSegment} on the committer only; {@link #sync} and reads from any
 * thread. There is no separate write-ahead log, because two logs can disagree, and everything would be written and
 * synced twice.
 */
public final class Ledger implements AutoCloseable {
    private final Environment environment;
    private final Path directory;
    private final LedgerOptions options;
    private final SegmentPool pool;
    private final BlockLookup lookup;
    private final List<String> recoveryNotes;
    private final boolean clean;

    /**
     * The height from which recovery has left blocks to {@link #replayFrom}; {@link Long#MAX_VALUE} if it left none.
     */
    private final long skippedFrom;

    /** The head at a clean open, which the record of the clean close already contains; otherwise null. */
    private final @Nullable LedgerPoint recorded;

    private final @Nullable CorruptionException damage;
    private final @Nullable String unfinished;
    private final FrameEncoder encoder;
    /** Held while the end of the ledger is recorded. */
    private final Object recordLock = new Object();
    /** Held while a read-only ledger opens its tree or moves its head. */
    private final Object followLock = new Object();

    /** Written by the committer, read by all. */
    private volatile @Nullable LedgerPoint head;

    /** Set at opening if the ledger is writable. A read-only ledger creates the tree on first use. */
    private volatile @Nullable LedgerTree tree;

    private final ActiveSegment last;
    private final DiskSpaceGuard room;
    private final ErasedSpace erasedSpace;
    private final PackedSegments packed;

    private Ledger(
            Environment environment,
            Path directory,
            LedgerOptions options,
            LedgerRecovery.RecoveryResult found,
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
        this.clean = found.clean();
        this.skippedFrom = found.skipped() ? found.checkedFrom() : Long.MAX_VALUE;
        this.recorded = found.clean() ? found.end() : null;
        this.damage = found.damage();
        this.unfinished = found.unfinished();
        this.lookup = new BlockLookup(pool, damage);
        this.room = new DiskSpaceGuard(environment.fileSystem(), directory, options.diskReserve());
        this.erasedSpace = new ErasedSpace(environment.fileSystem(), directory, pool::last);
        this.packed = new PackedSegments(environment.fileSystem(), directory, pool);
        this.encoder = new FrameEncoder(options.inlineValueLimit());
        this.head = found.end();
        this.last = new ActiveSegment(found, writer, options.readOnly());
    }

    /**
     * Opens the ledger in an existing directory, and repairs its end if necessary.
     *
     * @param quarantine where a torn tail is kept
     * @param known a point of this ledger that another source knows to be synced, or null
     * @param signed the minimum length of the ledger, known from a signature
     * @throws CorruptionException if the ledger is damaged and is opened for writing. A read-only ledger can be read up
     *     to the damage, which {@link #damage} returns
     * @throws io.blockdb.base.UnsupportedFormatException if it has a newer format; nothing was changed
     */
    public static Ledger open(
            Environment environment,
            Path directory,
            Path quarantine,
            LedgerOptions options,
            @Nullable LedgerPoint known,
            SignedEvidence signed)
            throws IOException {
        LedgerRecovery.RecoveryResult found = LedgerRecovery.run(
                environment.fileSystem(), directory, quarantine, options.readOnly(), false, known, signed);
        return open(environment, directory, options, found);
    }

    /**
     * Like {@link #open}, for a caller that reads all blocks after {@code known} with {@link #replayFrom} before it
     * uses the ledger in any other way. After a crash they are then checked once instead of twice.
     */
    public static Ledger openForReplay(
            Environment environment,
            Path directory,
            Path quarantine,
            LedgerOptions options,
            @Nullable LedgerPoint known,
            SignedEvidence signed)
            throws IOException {
        // A read-only ledger must know where its damage begins.
        boolean readOnly = options.readOnly();
        LedgerRecovery.RecoveryResult found =
                LedgerRecovery.run(environment.fileSystem(), directory, quarantine, readOnly, !readOnly, known, signed);
        return open(environment, directory, options, found);
    }

    private static Ledger open(
            Environment environment, Path directory, LedgerOptions options, LedgerRecovery.RecoveryResult found)
            throws IOException {
        FileSystem fileSystem = environment.fileSystem();
        SegmentPool pool = new SegmentPool(fileSystem, directory, options.openSegmentsMax(), found.lastSegment());
        SegmentWriter writer = null;
        LedgerPoint end = found.end();
        if (end != null && !found.sealed() && !options.readOnly()) {
            try (Segment segment = pool.acquire(found.lastSegment())) {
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
        List<String> notes = new ArrayList<>(found.notes());
        LedgerTree tree = options.readOnly()
                ? null
                : LedgerTree.open(fileSystem, directory, false, pool, end, found.checkedFrom(), found.clean(), notes);
        if (tree != null && end != null && !found.skipped()) {
            tree.record(end);
        }
        return new Ledger(environment, directory, options, found, pool, tree, notes, writer);
    }

    /** The ledger id in the segments of a directory, or null if no segment has a valid header. Changes nothing. */
    public static @Nullable LedgerId idOf(FileSystem fileSystem, Path directory) throws IOException {
        return SegmentPool.ledgerId(fileSystem, directory);
    }

    /** The point after the last appended block, or null if there is no block yet. */
    public @Nullable LedgerPoint head() {
        return head;
    }

    /** The tree over the ledger's blocks. */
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

    /** The ledger's id. The ledger must have a block. */
    public LedgerId ledgerId() throws IOException {
        return pool.header(pool.last()).ledgerId();
    }

    /** Approximate number of bytes appended since the last sync. Any thread may call this. */
    public long unsyncedBytes() {
        return last.unsyncedBytes(head);
    }

    /** Number of blocks known to be synced. A read-only ledger may have more readable blocks. */
    public long syncedBlocks() {
        return last.syncedBlocks();
    }

    /** What opening the ledger found and did, one sentence each. */
    public List<String> recoveryNotes() {
        return recoveryNotes;
    }

    /** Whether the ledger was closed properly before it was opened. */
    public boolean wasClean() {
        return clean;
    }

    /**
     * The damage after {@link #head}, if the ledger continues there but cannot be read. Null for an undamaged ledger,
     * or one opened for writing.
     */
    public @Nullable CorruptionException damage() {
        return damage;
    }

    /**
     * Why the data after the end of a read-only ledger could not be read, or null if there was none. Another process
     * was writing it, or a crash tore it.
     */
    public @Nullable String unfinished() {
        return unfinished;
    }

    /** The reason why the ledger accepts no more appends, or null. */
    public @Nullable IOException failure() {
        return last.failure();
    }

    /**
     * The result of an append.
     *
     * @param header the block's header
     * @param hash the block's hash
     * @param place location of its frame
     */
    public record AppendResult(BlockHeader header, Hash hash, BlockPlace place) {}

    /**
     * Appends a block without syncing it.
     *
     * @param header must follow {@link #head}
     * @param entries the block's entries, in the number that the header states
     * @throws DiskFullException if the disk has too little free space; nothing was changed
     * @throws IllegalArgumentException if the block exceeds the size limits; nothing was changed
     * @throws IOException if the write failed, after which the ledger accepts no more appends. If only the creation of
     *     a new segment failed, nothing was changed, {@link #failure} stays null, and the next append tries again
     */
    public AppendResult append(BlockHeader header, List<BlockEntry> entries, Position position) throws IOException {
        return append(header, entries, position, null);
    }

    /** As {@link #append(BlockHeader, List, Position)}. {@code prepared} must match the entries, or be null. */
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
        if (room.allowed() < needed) {
            room.check(needed, tree().spaceWanted());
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
            room.forceRecheck();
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
        room.take(segment.append(frame, lengthMax(segment)) + TreeNodes.BYTES_PER_LEAF);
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

    /** Maximum length of a segment including the zeros written ahead, which must not use reserved space. */
    private long lengthMax(SegmentWriter segment) {
        return Math.min(options.segmentSize(), segment.end() + segment.ahead() + room.allowed());
    }

    private boolean fits(SegmentWriter segment, int frameLength) {
        return segment.end() + frameLength + SegmentFormat.SEAL_LENGTH <= options.segmentSize() || !segment.hasFrames();
    }

    /** Returns the last segment if a frame of this length fits into it. Otherwise seals it and begins a new one. */
    private SegmentWriter segmentFor(LedgerPoint before, BlockHeader header, int frameLength) throws IOException {
        SegmentWriter current = last.writer();
        return current != null && fits(current, frameLength) ? current : beginSegment(before, header.ledgerId());
    }

    /** Seals the last segment, which must have a block, and begins an empty one. Fails as {@link #append} does. */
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

    /** The location of a value of the last appended block if it has its own frame, or null if it is a small value. */
    public @Nullable ValueLocation appendedValuePlace(AppendResult block, int index, BlockEntry entry) {
        int offset = encoder.valueOffset(index);
        if (offset == 0) {
            return null;
        }
        return new ValueLocation(
                block.place().segment(), block.place().offset() + offset, entry.valueLength(), entry.saltLength());
    }

    /** The point before block 0. */
    public static final LedgerPoint GENESIS = new LedgerPoint(0, 0, Hash.ZERO, 0, Position.NONE, Segment.beginOf(1));

    /**
     * Sets how many bytes to keep free in addition to the reserve, for writes of other components.
     *
     * <p>Threading: the committer only.
     */
    public void keepFree(long bytes) {
        room.keepFree(bytes);
    }

    private SegmentWriter beginSegment(LedgerPoint before, LedgerId id) throws IOException {
        last.sealSegment(before);
        SegmentWriter created = SegmentWriter.create(environment, directory, pool.last() + 1, before, id);
        last.begin(created);
        pool.begun(created.header());
        return created;
    }

    /**
     * Makes everything that was appended before the call durable.
     *
     * @throws IOException if the sync failed; the ledger then accepts no more writes and does not retry the sync
     */
    public void sync() throws IOException {
        last.sync(this::head);
        if (!options.readOnly()) {
            tree().settle();
        }
    }

    /**
     * Moves the head of a read-only ledger to the newest block that another process has written.
     *
     * @param known a point of the ledger that is not before the head, or null if the ledger has no block
     * @return the new head
     * @throws CorruptionException if the ledger is damaged after that point, or another one is in its place; the head
     *     is the same as before
     */
    public @Nullable LedgerPoint refresh(@Nullable LedgerPoint known) throws IOException {
        LedgerRecovery.RecoveryResult found =
                LedgerRecovery.run(environment.fileSystem(), directory, directory, true, false, known, blocks -> 0);
        if (found.damage() != null) {
            throw found.damage();
        }
        synchronized (followLock) {
            LedgerPoint before = head;
            LedgerPoint end = found.end();
            if (end != null && (before == null || end.blocks() > before.blocks())) {
                pool.follow(found.lastSegment());
                last.followed(found.durableBlocks());
                head = end;
            }
            return head;
        }
    }

    /**
     * Reads the block with a height, which must be below the head.
     *
     * @throws IllegalArgumentException if it is not
     */
    public LedgerBlock blockAtHeight(long height) throws IOException {
        return lookup.atHeight(head, height, SegmentReader::blockAt);
    }

    /** Like {@link #blockAtHeight}, without the values that have their own frames. */
    public LedgerBlock bodyAtHeight(long height) throws IOException {
        return lookup.atHeight(head, height, SegmentReader::bodyAt);
    }

    /** Like {@link #blockAtHeight}, for the block that contains a sequence number. */
    public LedgerBlock blockOfSequence(long sequence) throws IOException {
        return lookup.ofSequence(head, sequence, SegmentReader::blockAt);
    }

    /** Like {@link #blockOfSequence}, without the values that have their own frames. {@link #value} reads those. */
    public LedgerBlock bodyOfSequence(long sequence) throws IOException {
        return lookup.ofSequence(head, sequence, SegmentReader::bodyAt);
    }

    /** As {@link #bodyOfSequence}, after some of the blocks directly before it. It is for reading backwards. */
    public List<LedgerBlock> bodiesUpTo(long sequence) throws IOException {
        return lookup.bodiesUpTo(head, sequence);
    }

    /** As {@link #bodyOfSequence}, before some of the blocks up to the one that contains {@code last}. */
    public List<LedgerBlock> bodiesFrom(long sequence, long last) throws IOException {
        return lookup.bodiesFrom(head, sequence, last);
    }

    /**
     * Reads blocks in order, from a point up to the current head. {@link #damage} tells whether the ledger continues
     * there.
     */
    public LedgerCursor blocksFrom(LedgerPoint start) {
        return new LedgerCursor(pool, start, head, null, null);
    }

    /** Reads the bodies of the blocks from a point on, and makes the checks that {@link #openForReplay} has skipped. */
    public LedgerCursor replayFrom(LedgerPoint start) {
        return blocksFrom(start).replayingWithChecksFrom(skippedFrom);
    }

    /**
     * Like {@link #blocksFrom(LedgerPoint)}, but hides erased values, even if they are still on the disk. If the ledger
     * continues after its head but cannot be read, the last step throws {@link #damage}.
     */
    public LedgerCursor blocksFrom(LedgerPoint start, ErasedValues erased) {
        return new LedgerCursor(pool, start, head, erased, damage);
    }

    /** The point before the block with a height, which must not be greater than the head's. */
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
    public StoredValue value(ValueLocation place) throws IOException {
        try (Segment segment = pool.acquire(place.segment())) {
            return segment.readValue(place);
        }
    }

    /** Creates a reader that reads several values together. */
    public ValueBatch valueBatch() {
        return new ValueBatch(pool);
    }

    public DiskPrefetcher diskPrefetcher() {
        return pool.prefetcher();
    }

    /** Creates caches for data of this ledger. Their memory is returned when the ledger is closed. */
    public CacheGroup caches() {
        return pool.caches;
    }

    public FrameIndexes frameIndexes() {
        return pool.frames();
    }

    public PackedSegments packed() {
        return packed;
    }

    /** How much space the erased values still take. */
    public ErasedSpace erasedSpace() {
        return erasedSpace;
    }

    /** Statistics about the files and their growth. */
    public LedgerFileStats fileStats() {
        return new LedgerFileStats(environment.fileSystem(), directory, pool, this::head);
    }

    /**
     * Number of bytes that can still be appended before writes are refused, if {@code keptFree} bytes stay free in
     * addition to the reserve; at least 0.
     */
    public long writableBytes(long keptFree) throws IOException {
        return room.writable(keptFree + tree().spaceWanted());
    }

    /**
     * Records the end of the ledger, as a clean close does. Call this before deleting other evidence of the ledger's
     * length, or before overwriting data that recovery could mistake for a torn write.
     *
     * @throws IOException if the ledger cannot be synced, or the record cannot be written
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
     * Overwrites values and their salts on the disk, and syncs the files. A crash during this leaves any mixture of old
     * and new bytes, but only in these values. The caller must first sync the entries that erase them, and record that
     * ({@link #recordHead}).
     *
     * <p>Threading: one thread at a time, concurrently with readers and the committer. The ledger cannot be synced
     * while this syncs a segment.
     *
     * @param sequences the entries whose values are erased
     * @return the sequence numbers of values that could not be found, with the reasons; all others are erased
     * @throws IOException if a read or a write failed, after which the call can be repeated, or if a sync failed, after
     *     which the ledger accepts no more writes
     */
    public Map<Long, CorruptionException> eraseValues(SortedSet<Long> sequences) throws IOException {
        last.checkAppendable();
        try (ValueEraser eraser = new ValueEraser(environment.fileSystem(), directory, erasedSpace, packed.gate())) {
            return eraser.erase(sequences, head, this::bodiesFrom, last::syncErased);
        }
    }

    /**
     * Records the size of the ledger tree, if enough has changed. A failure disables the tree, not the ledger.
     *
     * @param synced a point up to which the ledger is synced
     */
    public void recordTree(LedgerPoint synced) {
        tree().record(synced);
    }

    /**
     * Closes the ledger. Unless it is read-only or a write has failed, this first syncs everything and records the
     * clean close. Closing twice is legal.
     */
    @Override
    public void close() throws IOException {
        if (last.isClosed()) {
            return;
        }
        try {
            LedgerPoint end = head;
            if (!options.readOnly() && last.failure() == null && end != null && !end.equals(recorded)) {
                recordHead();
                tree().record(end);
            }
            last.cutAhead();
        } finally {
            abandon();
        }
    }

    /** Closes the files without changing anything, for example if the database could not be opened. */
    public void abandon() throws IOException {
        LedgerTree openTree = tree;
        try (pool;
                openTree) {
            last.close();
        }
    }
}
