package io.blockdb.ledger;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.BlockPlace;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.ReaderCount;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MapPolicy;
import io.blockdb.io.MappedFile;
import io.blockdb.segments.SegmentFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A segment file that is open for reading.
 *
 * <p>Blocks are read with positional reads. Once a segment has been read often enough, it is memory-mapped, and single
 * values and the frame heads that a lookup passes are copied from the map. That takes a fifth of the time of a system
 * call. For a compressed segment, only single values are read from the map.
 *
 * <p>Positional reads are the fallback if the map does not cover the value or a page is unreadable. They are also used
 * if the database is larger than memory ({@link MapPolicy}), if the segment is a thin file, and while the process has
 * too many maps ({@link FileSystem#canMap}).
 *
 * <p>A segment is shared and reference-counted: call {@link #acquire} before use, and {@link #close} afterwards. The
 * file is closed once the segment has been {@link #retire retired} and the last reader has left.
 *
 * <p>Threading: thread-safe.
 */
final class Segment implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Segment.class);

    /**
     * The number of value reads after which the file is memory-mapped, so that a few reads do not pay the cost of
     * mapping.
     */
    private static final int VALUES_BEFORE_MAP = 256;
    /** The segment is remapped when a read lies this many bytes beyond the end of the current map. */
    private static final long GROWTH_BEFORE_MAP = 16 << 20;
    /** Value frames of up to this many bytes are read into a reusable thread-local buffer. */
    private static final int BUFFER_LENGTH = 4 << 10;

    /**
     * The maximum number of bytes that are prefetched for one value, because the scan may end before it reads the
     * value.
     */
    private static final int PREFETCH_LENGTH_MAX = 64 << 10;

    private static final ThreadLocal<byte[]> BUFFER = ThreadLocal.withInitial(() -> new byte[BUFFER_LENGTH]);

    private final FileSystem fileSystem;
    private final Path path;
    private final String name;
    private final SegmentFormat.Header header;
    private final SegmentFile file;
    /** The {@link SegmentPool}'s logical time of this segment's last use, for LRU eviction. */
    private volatile long lastUsed;

    private final ReaderCount readers = new ReaderCount();

    /**
     * Counts reads until the file is memory-mapped. Concurrent increments may be lost, which only delays the mapping.
     */
    private int valuesRead;

    /**
     * The length of the compressed file when it was last mapped, or 0 if no compressed file is mapped. If
     * {@link SegmentFile#packedSize} differs from a non-zero value, the file has been replaced since.
     */
    private volatile long packedSizeMapped;

    /** The newest memory map of the file, or null if there is none yet. */
    private volatile @Nullable MappedFile map;

    @GuardedBy("this")
    private final List<MappedFile> maps = new ArrayList<>();

    /**
     * Decides whether reads use a memory map. Null if this segment is never mapped: it has a single user, a map would
     * prevent changes to the file (Windows), or mapping has failed.
     */
    private volatile @Nullable MapPolicy policy;

    @GuardedBy("this")
    private boolean closed;

    private Segment(FileSystem fileSystem, Path path, String name, SegmentFormat.Header header, SegmentFile file) {
        this.fileSystem = fileSystem;
        this.path = path;
        this.name = name;
        this.header = header;
        this.file = file;
    }

    /** Opens a shared segment that may be memory-mapped, checks its header, and acquires it for the caller. */
    static Segment open(FileSystem fileSystem, Path directory, long number, MapPolicy policy) throws IOException {
        Path path = directory.resolve(SegmentFormat.fileName(number));
        boolean mayMap = !fileSystem.protectsOpenFiles();
        if (mayMap && !policy.review(0) && fileSystem.canPrefetch() && fileSystem.canMap()) {
            prefetchHeader(fileSystem, path);
        }
        Segment segment = open(fileSystem, path, displayName(number), number, SegmentFile.open(fileSystem, path));
        segment.policy = mayMap ? policy : null;
        return segment;
    }

    /**
     * Prefetches only the first page of a segment. Linux would otherwise treat the read of the header, at offset 0, as
     * the start of a sequential scan, and fetch four pages.
     */
    private static void prefetchHeader(FileSystem fileSystem, Path path) {
        try (MappedFile mapped = fileSystem.map(path)) {
            if (mapped.size() >= SegmentFormat.HEADER_LENGTH) {
                mapped.prefetch(0, SegmentFormat.HEADER_LENGTH);
            }
        } catch (IOException e) {
            LOG.debug("the header of {} is read without advice", path, e);
        }
    }

    /**
     * Opens the file at {@code path}, which may have any name, as segment {@code number} for one thread. Messages use
     * that path. Reads bypass the page cache if the file system allows that. Closing the segment closes the file.
     */
    static Segment openFile(FileSystem fileSystem, Path path, long number) throws IOException {
        Segment segment = open(fileSystem, path, path.toString(), number, SegmentFile.openUncached(fileSystem, path));
        segment.retire();
        return segment;
    }

    /**
     * Opens a segment for the caller's exclusive use, with {@code header} instead of the header in the file, which is
     * not checked. Closing the segment closes the file.
     */
    static Segment openAs(FileSystem fileSystem, Path path, SegmentFormat.Header header) throws IOException {
        Segment segment = new Segment(fileSystem, path, path.toString(), header, SegmentFile.open(fileSystem, path));
        segment.readers.enter();
        segment.retire();
        return segment;
    }

    /**
     * Opens a segment for one thread, checks its header, and acquires it. Reads bypass the page cache if the file
     * system allows that.
     */
    static Segment openUncached(FileSystem fileSystem, Path directory, long number) throws IOException {
        Path path = directory.resolve(SegmentFormat.fileName(number));
        return open(fileSystem, path, displayName(number), number, SegmentFile.openUncached(fileSystem, path));
    }

    private static Segment open(FileSystem fileSystem, Path path, String name, long number, SegmentFile file)
            throws IOException {
        try {
            byte[] bytes = new byte[SegmentFormat.HEADER_LENGTH];
            int available = file.read(0, bytes, 0, bytes.length);
            SegmentFormat.Header header = SegmentFormat.parseHeader(name, bytes, available, number);
            Segment segment = new Segment(fileSystem, path, name, header, file);
            segment.readers.enter();
            return segment;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /** Returns a segment's path relative to the data directory, for messages. */
    static String displayName(long number) {
        return "ledger/" + SegmentFormat.fileName(number);
    }

    /** Returns the location of a segment's first frame, directly after the header. */
    static BlockPlace beginOf(long number) {
        return new BlockPlace(number, SegmentFormat.HEADER_LENGTH);
    }

    /** Returns whether this segment's reads bypass the page cache. */
    boolean isDirect() {
        return file.isDirect();
    }

    SegmentFile file() {
        return file;
    }

    Path path() {
        return path;
    }

    String name() {
        return name;
    }

    long number() {
        return header.fileNumber();
    }

    SegmentFormat.Header header() {
        return header;
    }

    long size() throws IOException {
        return file.size();
    }

    int read(long offset, byte[] target, int at, int length) throws IOException {
        return file.read(offset, target, at, length);
    }

    /**
     * Reads from {@code offset} into {@code target}, and returns the number of bytes read. That is at least
     * {@code least} unless the segment ends earlier, and at most the array's length.
     */
    int readAtLeast(long offset, byte[] target, int least) throws IOException {
        return file.readAtLeast(offset, target, 0, least, target.length, () -> false);
    }

    /**
     * Reads between {@code least} and {@code most} bytes from {@code offset} into {@code target}, from the memory map
     * if possible. Returns the number of bytes read, which is below {@code least} only at the end of the segment.
     */
    int lookUp(long offset, byte[] target, int least, int most) throws IOException {
        if (readMapped(offset, target, most)) {
            return most;
        }
        MappedFile mapped = map;
        return file.readAtLeast(offset, target, 0, least, most, () -> mapped != null && confirms(mapped));
    }

    /** Reads and checks one value frame, without reading the rest of its block. */
    StoredValue readValue(ValueLocation location) throws IOException {
        byte[] frame = file.isPacked() ? file.packedValue(location.offset(), packedMap()) : null;
        if (frame != null) {
            return ValueFrameFormat.parse(
                    name,
                    location.offset(),
                    frame,
                    0,
                    frame.length,
                    location.valueLength(),
                    location.saltLength(),
                    false);
        }
        int lengthMax = ValueFrameFormat.lengthMax(location.valueLength(), location.saltLength());
        byte[] bytes = lengthMax <= BUFFER_LENGTH ? BUFFER.get() : new byte[lengthMax];
        // It is enough to require the value frame's head. A compressed segment then decompresses the whole value frame,
        // and returns all of it.
        int length = lookUp(location.offset(), bytes, ValueFrameFormat.HEAD_LENGTH, lengthMax);
        if (length < ValueFrameFormat.HEAD_LENGTH) {
            throw new CorruptionException(name, location.offset(), lengthMax, "the segment ends before this value");
        }
        try {
            return ValueFrameFormat.parse(
                    name, location.offset(), bytes, 0, length, location.valueLength(), location.saltLength(), false);
        } catch (CorruptionException e) {
            throw file.explain(e);
        }
    }

    /**
     * Returns the memory map from which to read a compressed segment's values, or null to use system calls. The file is
     * remapped once after each replacement.
     */
    private @Nullable MappedFile packedMap() {
        MapPolicy mapPolicy = policy;
        if (mapPolicy == null || !mapPolicy.usesMaps()) {
            return null;
        }
        MappedFile mapped = map;
        long size = file.packedSize();
        if (packedSizeMapped != size && ++valuesRead > VALUES_BEFORE_MAP) {
            mapped = mapAgain(mapped, mapPolicy);
            packedSizeMapped = mapped == null ? 0 : size;
        }
        return mapped;
    }

    /**
     * Returns a memory map that covers this byte range, or null if the caller must use a system call. The map is usable
     * until the segment is released. After copying from it, call {@link #confirms}.
     */
    @Nullable
    MappedFile mapWith(long offset, int length) {
        MapPolicy mapPolicy = policy;
        if (mapPolicy == null || !mapPolicy.usesMaps() || file.isRewritten()) {
            return null;
        }
        MappedFile mapped = map;
        if (mapped == null ? ++valuesRead > VALUES_BEFORE_MAP : offset >= mapped.size() + GROWTH_BEFORE_MAP) {
            mapped = mapAgain(mapped, mapPolicy);
        }
        return mapped == null || offset + length > mapped.size() ? null : mapped;
    }

    /**
     * Asks the operating system to read a value into the page cache, without waiting. The memory map serves only to
     * identify the pages for that request.
     */
    void prefetch(ValueLocation location) {
        if (policy == null || file.isRewritten() || !fileSystem.canPrefetch()) {
            return;
        }
        MappedFile mapped = map;
        if (mapped == null || location.offset() >= mapped.size() + GROWTH_BEFORE_MAP) {
            mapped = mapAgain(mapped, null);
        }
        int length = Math.min(
                PREFETCH_LENGTH_MAX, ValueFrameFormat.lengthMax(location.valueLength(), location.saltLength()));
        if (mapped != null && location.offset() + length <= mapped.size()) {
            mapped.prefetch(location.offset(), length);
        }
    }

    /**
     * Returns whether bytes that were just copied from {@code mapped} are valid. They are invalid if the map shows a
     * thin or compressed file, or an old file that is being wiped after its replacement.
     */
    boolean confirms(MappedFile mapped) {
        return SegmentFile.isWhole(mapped, header.version());
    }

    private boolean readMapped(long offset, byte[] target, int length) {
        MappedFile mapped = mapWith(offset, length);
        if (mapped == null) {
            return false;
        }
        try {
            // copy() omits the slow check for an unreadable page. confirms() then makes that check once, for its own
            // read and for the copy.
            mapped.copy(offset, target, 0, length);
            return confirms(mapped);
        } catch (IOException | InternalError e) {
            LOG.debug("{} is read without the map at offset {}", name, offset, e);
            return false;
        }
    }

    /**
     * Maps the file again, unless another thread has already replaced the {@code stale} map. Returns the newest map, or
     * null if the file may not be mapped now.
     *
     * @param mapPolicy may veto the mapping; null if the map is only for prefetching
     */
    private @Nullable MappedFile mapAgain(@Nullable MappedFile stale, @Nullable MapPolicy mapPolicy) {
        if (!fileSystem.canMap()) {
            valuesRead = 0;
            return null;
        }
        return replaceMap(stale, mapPolicy);
    }

    @SuppressWarnings("ReferenceEquality") // Another thread may have replaced the map already.
    private synchronized @Nullable MappedFile replaceMap(@Nullable MappedFile stale, @Nullable MapPolicy mapPolicy) {
        if (map == stale) {
            try {
                if (mapPolicy != null && !mapPolicy.review(size())) {
                    return null;
                }
                MappedFile mapped = fileSystem.map(path);
                maps.add(mapped);
                map = mapped;
            } catch (IOException e) {
                policy = null;
                LOG.warn("{} cannot be mapped, so its values are read with system calls: {}", name, e.toString());
            }
        }
        return map;
    }

    /**
     * Adds a reference to the segment, which {@link #close} releases. Returns false, and adds none, if the segment has
     * been retired.
     */
    boolean acquire() throws IOException {
        if (readers.enter()) {
            return true;
        }
        closeIfUnused();
        return false;
    }

    /** Records the pool's logical time of a use, for LRU eviction. */
    void usedAt(long time) {
        if (lastUsed != time) {
            lastUsed = time;
        }
    }

    /** Returns the pool's logical time of the segment's last use. */
    long lastUsed() {
        return lastUsed;
    }

    /** Returns whether no reader currently holds the segment. */
    boolean isIdle() {
        return readers.readers() == 0;
    }

    /**
     * Prevents further {@link #acquire} calls from succeeding, and closes the file once the last reader has released
     * the segment.
     */
    void retire() throws IOException {
        readers.shut();
        closeIfUnused();
    }

    /** Releases the caller's reference. Closes the file if that was the last reference to a retired segment. */
    @Override
    public void close() throws IOException {
        readers.leave();
        closeIfUnused();
    }

    private void closeIfUnused() throws IOException {
        if (readers.isOver()) {
            closeFile();
        }
    }

    private synchronized void closeFile() throws IOException {
        if (!closed) {
            closed = true;
            for (MappedFile mapped : maps) {
                mapped.close();
            }
            file.close();
        }
    }
}
