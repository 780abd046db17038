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
 * The bytes of a segment, whether its file is whole, thin or packed.
 *
 * <p>This or another process may replace the file by a shorter one, and may then overwrite the old file with zeros, the
 * header first. So a read counts only if the header is still there after it. Otherwise it is repeated in the new file.
 *
 * <p>Threading: any thread, but one at a time if reads bypass the cache.
 */
public final class SegmentFile implements UncachedFile {
    private final FileSystem fileSystem;
    private final Path path;
    private final boolean uncached;
    private volatile Handle current;
    private boolean closed;

    /** @param cached reads the header. Unless reads bypass the cache, it is {@code data} */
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

    /** As {@link FileSystem#openForReading}. */
    public static SegmentFile open(FileSystem fileSystem, Path path) throws IOException {
        return new SegmentFile(fileSystem, path, false);
    }

    /** As {@link FileSystem#openUncached}. */
    public static SegmentFile openUncached(FileSystem fileSystem, Path path) throws IOException {
        return new SegmentFile(fileSystem, path, true);
    }

    /** The length of a segment, with the zeros that a thin file leaves out. */
    public static long sizeOf(FileSystem fileSystem, Path path) throws IOException {
        try (SegmentFile file = open(fileSystem, path)) {
            return file.size();
        }
    }

    /** Whether a file is thin or packed, and a part that says where its bytes are is damaged. */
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

    /** Whether what was just copied from a map counts: its file is whole, and was not overwritten. */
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

    /** Whether the file is thin or packed, so that its positions are not the offsets of the segment. */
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
     * Reads {@code least} bytes, or fewer if the segment ends before. Goes on up to {@code most} as long as nothing
     * more must be unpacked.
     *
     * @param stillWhole asked after the read. If it has seen the header in a map, that saves a second system call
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
     * Copies the segment without the space of its erased values, and returns the length of the copy. A packed file
     * stays packed, and any other becomes thin. Does not sync.
     *
     * @param out null to only measure
     * @param size how much of the segment to copy. A packed file is copied to its end
     * @param progress receives the numbers of bytes of the segment that were read
     */
    public long writeCompact(@Nullable WritableFile out, long size, LongConsumer progress) throws IOException {
        Long length = ifPacked(file -> file.writeCompact(path.toString(), out, progress));
        if (length == null) {
            return ThinFileWriter.write(this, size, out, progress);
        }
        if (out != null && out.size() > length) {
            out.truncate(length); // A shorter file has replaced the one with which the copy began.
        }
        return length;
    }

    /**
     * Unpacks the bodies of some blocks from an offset on, on all cores, for a caller that will read them in order.
     * Only that read reports damage. The chunks of this file that were unpacked before leave the cache.
     *
     * @return the offset at which to call this again
     */
    public long unpackAhead(long offset) throws IOException {
        Long end = ifPacked(file -> file.unpackAhead(offset));
        return end == null ? Long.MAX_VALUE : end;
    }

    /**
     * The length of the packed file, or -1 if the segment is not packed. Each replacement of a file is shorter than
     * that file.
     */
    public long packedSize() {
        return current.layout instanceof PackedFile packed ? packed.fileSize() : -1;
    }

    /**
     * The frame of one value of a packed file. Returns null if the file is not packed or the value is unreadable; use
     * {@link #readAtLeast} then.
     *
     * @param map null to use system calls. A map of an earlier or later file of this segment is ignored
     */
    public byte @Nullable [] packedValue(long offset, @Nullable MappedFile map) throws IOException {
        byte[] frame = map != null && current.layout instanceof PackedFile packed && packed.fileSize() == map.size()
                ? mappedValue(packed, map, offset)
                : null;
        return frame != null ? frame : ifPacked(file -> file.valueFrame(offset));
    }

    /** Returns null if the file is being overwritten or was truncated, because another file has replaced it. */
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
     * The header and the authors of the block with a sequence; null unless a packed file has them apart from the
     * entries.
     */
    public @Nullable BlockOutline outline(long sequence) throws IOException {
        return ifPacked(file -> file.outline(sequence));
    }

    /** The first frame of the chunk in which the block with a height begins; null if the file is not packed. */
    public FrameIndex.@Nullable Start chunkAtHeight(long height) throws IOException {
        return ifPacked(file -> file.table().start(file.table().atHeight(height)));
    }

    /** Like {@link #chunkAtHeight}, for the block with a sequence. */
    public FrameIndex.@Nullable Start chunkAtSequence(long sequence) throws IOException {
        return ifPacked(file -> file.table().start(file.table().atSequence(sequence)));
    }

    /** Like {@link #chunkAtHeight}, for the block that has the byte at an offset. */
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

    /** The offset after the chunk that has a byte, or after that byte if no chunk has it. */
    long endOfChunk(long offset) throws IOException {
        Long end = ifPacked(file -> {
            int chunk = file.table().atOffset(offset);
            return chunk < file.table().count() ? file.table().offset(chunk + 1) : null;
        });
        return end == null ? offset + 1 : end;
    }

    /** The damage of a packed file that has caused a finding, or the finding itself. */
    public CorruptionException explain(CorruptionException finding) throws IOException {
        CorruptionException cause = ifPacked(file -> file.damageAt(finding.file(), finding.offset()));
        return cause == null ? finding : cause;
    }

    /**
     * Checks the parts of a packed file whose damage no read notices.
     *
     * @param name of the file in messages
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
                // Another reader may have closed the old file, or an interrupt.
                if (!fileSystem.exists(path) || !reopen(used)) {
                    throw e;
                }
            }
        }
    }

    /** Returns false if no thin or packed file has replaced the one that was used. */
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
     * Writes the frame of an erased value to where the file has that value. Nobody may replace the file meanwhile.
     *
     * @param out the same file
     * @throws CorruptionException if damage hides where some of its bytes belong. The others are written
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
