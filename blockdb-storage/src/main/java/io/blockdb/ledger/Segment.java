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
 * A segment that is open for reading.
 *
 * <p>Blocks are read with positional reads. Single values, and the heads on the way to a block, are copied from a
 * memory map after some reads, which takes a fifth of the time of a system call. If the map does not contain the whole
 * value or a page is missing, a positional read is used. So it is in a ledger that is larger than the memory
 * ({@link MapPolicy}), in a thin segment, and while the process has too many maps ({@link FileSystem#canMap}). Of a
 * packed segment, only single values are read from the map.
 *
 * <p>A segment is shared, and its readers are counted: call {@link #acquire} before use and {@link #close} after it.
 * The pool that opened the segment retires it.
 *
 * <p>Threading: any thread.
 */
final class Segment implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Segment.class);

    /**
     * Number of values that are read before the file is mapped, so that a few reads do not cause the cost of mapping.
     */
    private static final int VALUES_BEFORE_MAP = 256;
    /** A segment is mapped again after it has grown by this many bytes. */
    private static final long GROWTH_BEFORE_MAP = 16 << 20;
    /** Frames up to this length are read into a buffer that each thread reuses. */
    private static final int BUFFER_LENGTH = 4 << 10;

    /** Of a longer value only the start is read ahead, because the scan may end before it. */
    private static final int PREFETCH_LENGTH_MAX = 64 << 10;

    private static final ThreadLocal<byte[]> BUFFER = ThreadLocal.withInitial(() -> new byte[BUFFER_LENGTH]);

    private final FileSystem fileSystem;
    private final Path path;
    private final String name;
    private final SegmentFormat.Header header;
    private final SegmentFile file;
    /** The pool's logical time of the last use. */
    private volatile long lastUsed;

    private final ReaderCount readers = new ReaderCount();

    /** Number of values read before the file is mapped. Concurrent increments may be lost. */
    private int valuesRead;

    /** The {@link SegmentFile#packedSize} for which a map was last made. */
    private volatile long packedSizeMapped;

    /** The newest map, or null if there is none yet. */
    private volatile @Nullable MappedFile map;

    @GuardedBy("this")
    private final List<MappedFile> maps = new ArrayList<>();

    /** Null if this segment is not mapped: it is not shared, a map would block changes, or an attempt has failed. */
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

    /** Opens a segment that may be mapped, checks its header, and acquires it for the caller. */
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
     * Linux takes a read at offset 0 for the start of a scan, and fetches four pages. This asks for the first one
     * alone.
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
     * Opens a segment in a file with any name, for use by one thread. Messages contain that name. Reads go to the disk
     * if the file system allows it. Closing the segment closes the file.
     */
    static Segment openFile(FileSystem fileSystem, Path path, long number) throws IOException {
        Segment segment = open(fileSystem, path, path.toString(), number, SegmentFile.openUncached(fileSystem, path));
        segment.retire();
        return segment;
    }

    /** Opens a segment for use by the caller only, with a given header, which may differ from the one in the file. */
    static Segment openAs(FileSystem fileSystem, Path path, SegmentFormat.Header header) throws IOException {
        Segment segment = new Segment(fileSystem, path, path.toString(), header, SegmentFile.open(fileSystem, path));
        segment.readers.enter();
        segment.retire();
        return segment;
    }

    /** Like {@link #open}, for use by one thread. Reads go to the disk if the file system allows it. */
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

    /** The name of a segment in messages: its path in the data directory. */
    static String displayName(long number) {
        return "ledger/" + SegmentFormat.fileName(number);
    }

    /** The location of a segment's first frame. */
    static BlockPlace beginOf(long number) {
        return new BlockPlace(number, SegmentFormat.HEADER_LENGTH);
    }

    /** Whether all reads of this segment go to the disk. */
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

    /** As {@link SegmentFile#readAtLeast}, for a whole array. */
    int readAtLeast(long offset, byte[] target, int least) throws IOException {
        return file.readAtLeast(offset, target, 0, least, target.length, () -> false);
    }

    /** Like {@link #readAtLeast}, but from the map if there is one. */
    int lookUp(long offset, byte[] target, int least, int most) throws IOException {
        if (readMapped(offset, target, most)) {
            return most;
        }
        MappedFile mapped = map;
        return file.readAtLeast(offset, target, 0, least, most, () -> mapped != null && confirms(mapped));
    }

    /** Reads a value that has its own frame, without reading anything else. */
    StoredValue readValue(ValueLocation place) throws IOException {
        byte[] frame = file.isPacked() ? file.packedValue(place.offset(), packedMap()) : null;
        if (frame != null) {
            return ValueFrameFormat.parse(
                    name, place.offset(), frame, 0, frame.length, place.valueLength(), place.saltLength(), false);
        }
        int lengthMax = ValueFrameFormat.lengthMax(place.valueLength(), place.saltLength());
        byte[] bytes = lengthMax <= BUFFER_LENGTH ? BUFFER.get() : new byte[lengthMax];
        // A packed file unpacks the whole frame for its head.
        int length = lookUp(place.offset(), bytes, ValueFrameFormat.HEAD_LENGTH, lengthMax);
        if (length < ValueFrameFormat.HEAD_LENGTH) {
            throw new CorruptionException(name, place.offset(), lengthMax, "the segment ends before this value");
        }
        try {
            return ValueFrameFormat.parse(
                    name, place.offset(), bytes, 0, length, place.valueLength(), place.saltLength(), false);
        } catch (CorruptionException e) {
            throw file.explain(e);
        }
    }

    /**
     * The map from which to read a value of a packed file, or null. It is renewed once after each replacement of the
     * file.
     */
    private @Nullable MappedFile packedMap() {
        MapPolicy deciding = policy;
        if (deciding == null || !deciding.usesMaps()) {
            return null;
        }
        MappedFile mapped = map;
        long size = file.packedSize();
        if (packedSizeMapped != size && ++valuesRead > VALUES_BEFORE_MAP) {
            mapped = mapAgain(mapped, deciding);
            packedSizeMapped = mapped == null ? 0 : size;
        }
        return mapped;
    }

    /**
     * A map that contains these bytes, or null. It may be used until the segment is released. Ask {@link #confirms}
     * after a copy.
     */
    @Nullable
    MappedFile mapWith(long offset, int length) {
        MapPolicy deciding = policy;
        if (deciding == null || !deciding.usesMaps() || file.isRewritten()) {
            return null;
        }
        MappedFile mapped = map;
        if (mapped == null ? ++valuesRead > VALUES_BEFORE_MAP : offset >= mapped.size() + GROWTH_BEFORE_MAP) {
            mapped = mapAgain(mapped, deciding);
        }
        return mapped == null || offset + length > mapped.size() ? null : mapped;
    }

    /** Starts to read a value into the system's cache. The map only names the pages for that. */
    void prefetch(ValueLocation place) {
        if (policy == null || file.isRewritten() || !fileSystem.canPrefetch()) {
            return;
        }
        MappedFile mapped = map;
        if (mapped == null || place.offset() >= mapped.size() + GROWTH_BEFORE_MAP) {
            mapped = mapAgain(mapped, null);
        }
        int length = Math.min(PREFETCH_LENGTH_MAX, ValueFrameFormat.lengthMax(place.valueLength(), place.saltLength()));
        if (mapped != null && place.offset() + length <= mapped.size()) {
            mapped.prefetch(place.offset(), length);
        }
    }

    /**
     * Whether bytes that were just copied from a map count. They do not once a thin or packed file has replaced the
     * segment.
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
            // The check for a missing page is slow. The one in confirms covers the copy too.
            mapped.copy(offset, target, 0, length);
            return confirms(mapped);
        } catch (IOException | InternalError e) {
            LOG.debug("{} is read without the map at offset {}", name, offset, e);
            return false;
        }
    }

    /**
     * Maps the file, unless another thread has replaced the map {@code over}. Returns the newest map, or null if the
     * file may not be mapped now.
     *
     * @param deciding may refuse the map; null if nothing will be read from it
     */
    private @Nullable MappedFile mapAgain(@Nullable MappedFile over, @Nullable MapPolicy deciding) {
        if (!fileSystem.canMap()) {
            valuesRead = 0;
            return null;
        }
        return replaceMap(over, deciding);
    }

    private synchronized @Nullable MappedFile replaceMap(@Nullable MappedFile over, @Nullable MapPolicy deciding) {
        if (map == over) {
            try {
                if (deciding != null && !deciding.review(size())) {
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

    /** Acquires the segment for reading. Returns false if it was retired. */
    boolean acquire() throws IOException {
        if (readers.enter()) {
            return true;
        }
        closeIfUnused();
        return false;
    }

    /** Records the logical time of a use. */
    void usedAt(long time) {
        if (lastUsed != time) {
            lastUsed = time;
        }
    }

    /** The logical time of the last use. */
    long lastUsed() {
        return lastUsed;
    }

    /** Whether nobody is reading it. */
    boolean isIdle() {
        return readers.readers() == 0;
    }

    /**
     * Retires the segment: it cannot be acquired any more, and the file is closed when the last reader has finished.
     */
    void retire() throws IOException {
        readers.shut();
        closeIfUnused();
    }

    /** Releases the segment. */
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
