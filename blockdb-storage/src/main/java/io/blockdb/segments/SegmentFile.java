package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MappedFile;
import io.blockdb.io.RandomAccessBytes;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.UncachedFile;
import io.blockdb.io.WritableFile;
import java.io.Closeable;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a segment's original bytes, whether its file is plain ("whole"), thin (without the zeros of erased values) or
 * compressed ("packed").
 *
 * <p>This or another process may replace the file by a shorter one, and then overwrite the old file with zeros,
 * starting with the header. Reads are therefore optimistic: a result is valid only if the header is still intact
 * afterwards. Otherwise the read is repeated on the new file.
 *
 * <p>Threading: thread-safe, unless it was opened with {@link #openUncached}.
 */
public final class SegmentFile implements UncachedFile {
    private final FileSystem fileSystem;
    private final Path path;
    private final boolean uncached;
    private volatile Handle current;
    private boolean closed;

    /**
     * The open handles on the segment's current file. A new instance is created when that file is replaced.
     *
     * @param cached reads through the page cache, to check the header after each read. It is the same as {@code data}
     *     unless reads bypass that cache
     * @param layout maps segment offsets to file positions; null for a plain file
     */
    private record Handle(
            ReadableFile cached,
            ReadableFile data,
            @Nullable SegmentLayout layout) implements Closeable {
        boolean hasHeader() throws IOException {
            ByteBuffer version = ThinFormat.readPadded(cached, ThinFormat.VERSION_AT, Integer.BYTES);
            return version.getInt() != 0;
        }

        @Override
        public void close() throws IOException {
            if (layout instanceof PackedFile packed) {
                packed.release();
            }
            try (cached) {
                data.close();
            }
        }
    }

    private interface Access<T> {
        T run(Handle handle) throws IOException;
    }

    private interface PackedAccess<T> {
        @Nullable
        T run(PackedFile file) throws IOException;
    }

    private SegmentFile(FileSystem fileSystem, Path path, boolean uncached) throws IOException {
        this.fileSystem = fileSystem;
        this.path = path;
        this.uncached = uncached;
        this.current = openHandle();
    }

    /** Opens a segment file of any format for reads through the page cache. */
    public static SegmentFile open(FileSystem fileSystem, Path path) throws IOException {
        return new SegmentFile(fileSystem, path, false);
    }

    /** Opens a segment file of any format for reads that bypass the page cache, if the file system allows that. */
    public static SegmentFile openUncached(FileSystem fileSystem, Path path) throws IOException {
        return new SegmentFile(fileSystem, path, true);
    }

    /**
     * Returns the logical length of a segment in bytes, which exceeds the file's length if the file is thin or
     * compressed.
     */
    public static long sizeOf(FileSystem fileSystem, Path path) throws IOException {
        try (SegmentFile file = open(fileSystem, path)) {
            return file.size();
        }
    }

    /**
     * Returns whether a file is thin or compressed, and its headers or the metadata that locates its bytes are corrupt.
     */
    public static boolean hasDamagedLayout(FileSystem fileSystem, Path path) throws IOException {
        try (ReadableFile file = fileSystem.openForReading(path)) {
            SegmentLayout layout = layoutOf(file, true);
            try {
                return layout != null && layout.isDamaged();
            } finally {
                if (layout instanceof PackedFile packed) {
                    packed.release();
                }
            }
        }
    }

    private static @Nullable SegmentLayout layoutOf(ReadableFile file, boolean uncached) throws IOException {
        PackedHeader header = PackedHeader.read(file);
        return header == null
                ? ThinFormat.of(file)
                : new PackedFile(file, header, uncached ? new UnpackedChunks(0) : UnpackedChunks.SHARED);
    }

    /**
     * Returns whether bytes that were just copied from {@code map} are valid segment bytes. That holds if the mapped
     * header still has the plain segment's {@code version}, so the file is not thin, compressed or being wiped.
     */
    public static boolean isWhole(MappedFile map, int version) {
        VarHandle.loadLoadFence();
        try {
            return map.getInt(ThinFormat.VERSION_AT) == version;
        } catch (IOException | InternalError truncated) {
            return false;
        }
    }

    private Handle openHandle() throws IOException {
        ReadableFile cached = fileSystem.openForReading(path);
        ReadableFile data = cached;
        try {
            data = uncached ? fileSystem.openUncached(path) : cached;
            return new Handle(cached, data, layoutOf(data, uncached));
        } catch (IOException | RuntimeException e) {
            new Handle(cached, data, null).close();
            throw e;
        }
    }

    public boolean isPacked() {
        return current.layout instanceof PackedFile;
    }

    /** Returns whether the file is thin or compressed, so that file positions differ from segment offsets. */
    public boolean isRewritten() {
        return current.layout != null;
    }

    @Override
    public boolean isDirect() {
        return uncached && ((UncachedFile) current.data).isDirect();
    }

    @Override
    public void dropWindow() {
        if (current.data instanceof UncachedFile data) {
            data.dropWindow();
        }
    }

    @Override
    public int read(long offset, byte[] target, int at, int length) throws IOException {
        return readAtLeast(offset, target, at, length, length, () -> false);
    }

    /**
     * Reads at least {@code least} bytes from a segment offset, or fewer if the segment ends first. Continues up to
     * {@code most} bytes as long as that needs no further decompression. Returns the number of bytes read.
     *
     * @param stillWhole called after reading a plain file. It may return true if a memory map shows the header intact,
     *     which saves the system call for that check
     */
    public int readAtLeast(long offset, byte[] target, int at, int least, int most, BooleanSupplier stillWhole)
            throws IOException {
        return checked(
                stillWhole,
                file -> file.layout == null
                        ? file.data.read(offset, target, at, most)
                        : file.layout.read(offset, target, at, least, most));
    }

    @Override
    public long size() throws IOException {
        return checked(() -> false, file -> file.layout == null ? file.data.size() : file.layout.size());
    }

    /**
     * Copies the segment without the space of its erased values, and returns the copy's length in bytes. A compressed
     * file stays compressed, and any other becomes a thin file. Does not sync.
     *
     * @param out the target file, or null to only compute the length
     * @param size the number of segment bytes to copy. A compressed file is always copied completely
     * @param progress receives each increment of segment bytes read
     */
    public long writeCompact(@Nullable WritableFile out, long size, LongConsumer progress) throws IOException {
        Long length = ifPacked(file -> file.writeCompact(path.toString(), out, progress));
        if (length == null) {
            return ThinFileWriter.write(this, size, out, progress);
        }
        if (out != null && out.size() > length) {
            out.truncate(length); // The source was replaced by a shorter file, so the copy was redone.
        }
        return length;
    }

    /**
     * Decompresses the next blocks from {@code offset} on in parallel, for a caller that will read them in order.
     * Corruption is reported only by those reads. Evicts this file's previously decompressed chunks from the cache.
     *
     * @return the offset at which to call this again; {@link Long#MAX_VALUE} if the file is not compressed
     */
    public long unpackAhead(long offset) throws IOException {
        Long end = ifPacked(file -> file.unpackAhead(offset));
        return end == null ? Long.MAX_VALUE : end;
    }

    /**
     * Returns the compressed file's length in bytes, or -1 if the segment is not compressed. Each replacement is
     * shorter than its predecessor, so the length also identifies the file.
     */
    public long packedSize() {
        return current.layout instanceof PackedFile packed ? packed.fileSize() : -1;
    }

    /**
     * Reconstructs the value frame at an offset of a compressed segment. Returns null if the file is not compressed or
     * the value is unreadable; use {@link #readAtLeast} then.
     *
     * @param map a memory map of the file, or null to use system calls. A map of an earlier or later file of this
     *     segment is ignored
     */
    public byte @Nullable [] packedValue(long offset, @Nullable MappedFile map) throws IOException {
        byte[] frame = map != null && current.layout instanceof PackedFile packed && packed.fileSize() == map.size()
                ? mappedValue(packed, map, offset)
                : null;
        return frame != null ? frame : ifPacked(file -> file.valueFrame(offset));
    }

    /**
     * Reconstructs a value frame from a memory map of the compressed file. Returns null if the value is unreadable, or
     * if the file has been replaced and is being wiped or truncated.
     */
    private static byte @Nullable [] mappedValue(PackedFile packed, MappedFile map, long offset) {
        RandomAccessBytes bytes = (position, target, at, length) -> {
            int available = (int) Math.max(0, Math.min(length, map.size() - position));
            if (available > 0) {
                map.get(position, target, at, available);
            }
            return available;
        };
        try {
            byte[] frame = packed.valueFrame(bytes, offset);
            VarHandle.loadLoadFence();
            return map.getInt(ThinFormat.VERSION_AT) != 0 ? frame : null;
        } catch (IOException | InternalError truncated) {
            return null;
        }
    }

    /**
     * Returns the header and authors of the block that contains {@code sequence}, without decompressing the block's
     * entries. Returns null unless the file is compressed and can supply both without the entries.
     */
    public @Nullable BlockOutline outline(long sequence) throws IOException {
        return ifPacked(file -> file.outline(sequence));
    }

    /**
     * Returns the first frame of the chunk in which the block at {@code height} begins, as the starting point for a
     * search. Returns null if the file is not compressed.
     */
    public FrameIndex.@Nullable Start chunkAtHeight(long height) throws IOException {
        return ifPacked(file -> file.table().start(file.table().atHeight(height)));
    }

    /**
     * Returns the first frame of the chunk in which the block that contains {@code sequence} begins. Returns null if
     * the file is not compressed.
     */
    public FrameIndex.@Nullable Start chunkAtSequence(long sequence) throws IOException {
        return ifPacked(file -> file.table().start(file.table().atSequence(sequence)));
    }

    /**
     * Finds the block that covers a segment offset, and returns the first frame of the chunk in which that block
     * begins. Returns null if the file is not compressed.
     */
    public FrameIndex.@Nullable Start chunkAtOffset(long offset) throws IOException {
        return ifPacked(file -> {
            ChunkTable table = file.table();
            int chunk = table.atOffset(offset);
            return table.start(
                    table.blocks(chunk) > 0
                            ? chunk
                            : table.atHeight(table.start(chunk).height() - 1));
        });
    }

    /**
     * Returns the segment offset at which the chunk that covers {@code offset} ends. Returns {@code offset + 1} if no
     * chunk covers it, or the file is not compressed.
     */
    long endOfChunk(long offset) throws IOException {
        Long end = ifPacked(file -> {
            int chunk = file.table().atOffset(offset);
            return chunk < file.table().count() ? file.table().offset(chunk + 1) : null;
        });
        return end == null ? offset + 1 : end;
    }

    /**
     * Returns the root cause of {@code finding} if a corrupt chunk of a compressed file covers its offset. Otherwise
     * returns {@code finding} itself.
     */
    public CorruptionException explain(CorruptionException finding) throws IOException {
        CorruptionException cause = ifPacked(file -> file.damageAt(finding.file(), finding.offset()));
        return cause == null ? finding : cause;
    }

    /**
     * Verifies a compressed file's length, both header copies, and the chunk table. These parts are redundant, so
     * ordinary reads do not report their corruption. Does nothing for other files.
     *
     * @param name the file's name, for messages
     */
    public void checkSpareParts(String name) throws IOException {
        ifPacked(file -> {
            file.checkSpareParts(name);
            return null;
        });
    }

    private <T> @Nullable T ifPacked(PackedAccess<T> access) throws IOException {
        if (!isPacked()) {
            return null;
        }
        Optional<T> result = checked(
                () -> false,
                file -> Optional.ofNullable(file.layout instanceof PackedFile packed ? access.run(packed) : null));
        return result.orElse(null);
    }

    private <T> T checked(BooleanSupplier stillWhole, Access<T> access) throws IOException {
        for (; ; ) {
            Handle used = current;
            try {
                T result = access.run(used);
                if ((used.layout == null && stillWhole.getAsBoolean()) || used.hasHeader() || !reopen(used)) {
                    return result;
                }
            } catch (IOException e) {
                // The file may have been replaced, and the old one closed by another reader or by an interrupt. If so,
                // retry on the new file.
                if (!fileSystem.exists(path) || !reopen(used)) {
                    throw e;
                }
            }
        }
    }

    /**
     * Switches to the thin or compressed file that has replaced {@code used}, unless another thread already has.
     * Returns false if there is no such replacement, or this object is closed.
     */
    private synchronized boolean reopen(Handle used) throws IOException {
        if (closed || !used.equals(current)) {
            return !closed;
        }
        Handle fresh = openHandle();
        boolean replaced =
                fresh.layout != null && (used.layout == null || fresh.layout.fileSize() != used.layout.fileSize());
        current = replaced ? fresh : used;
        (replaced ? used : fresh).close();
        return replaced;
    }

    /**
     * Overwrites the value at a segment offset with its erased frame, wherever the file's format stores that value. The
     * file must not be replaced concurrently.
     *
     * @param out this segment's file, open for writing
     * @throws CorruptionException if corrupt metadata hides the position of some bytes. The other bytes are still
     *     overwritten
     */
    public void overwrite(WritableFile out, long offset, byte[] bytes) throws IOException {
        SegmentLayout layout = current.layout;
        if (layout == null) {
            out.write(offset, bytes, 0, bytes.length);
            return;
        }
        layout.overwrite(out, offset, bytes);
        if (!Arrays.equals(
                bytes, ThinFormat.readPadded(this, offset, bytes.length).array())) {
            throw new CorruptionException(
                    path.toString(), offset, bytes.length, "the damaged file has no place for these bytes");
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        current.close();
    }
}
