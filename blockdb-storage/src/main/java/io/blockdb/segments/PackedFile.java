package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.RandomAccessBytes;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import io.blockdb.memory.Cache;
import io.blockdb.memory.CachePool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Reads a compressed ("packed") segment file as the original segment, byte for byte. docs/internals/formats.md defines
 * the format.
 *
 * <p>Corrupt ranges read as {@link SegmentLayout#UNKNOWN}. A corrupt slot loses one value. A corrupt column loses
 * everything in its chunk except the value frames, and a corrupt chunk head loses the whole chunk. Corruption of one
 * header copy or of the chunk table loses nothing, and {@link #checkSpareParts} detects it.
 *
 * <p>Threading: thread-safe if the underlying file is.
 */
final class PackedFile implements SegmentLayout {
    private final ReadableFile file;
    private final PackedHeader header;
    private final UnpackedChunks cache;

    /** Caches the chunk table as its only entry, under the key 0, so that the process-wide cache pool can evict it. */
    private final Cache<Long, ChunkTable> table = new Cache<>(CachePool.PROCESS, Long.MAX_VALUE);

    private volatile ChunkHead.@Nullable Placed lastHead;

    PackedFile(ReadableFile file, PackedHeader header, UnpackedChunks cache) {
        this.file = file;
        this.header = header;
        this.cache = cache;
    }

    @Override
    public long size() {
        return header.fields().size();
    }

    @Override
    public long fileSize() {
        return header.fields().fileSize();
    }

    /** Releases this file's cached chunk table and decompressed chunks. Called when the file is closed. */
    void release() {
        table.close();
        cache.forget(this);
    }

    ChunkTable table() throws IOException {
        ChunkTable known = table.get(0L);
        if (known == null) {
            try {
                known = ChunkTable.read(file, header);
            } catch (CorruptionException foundByVerify) {
                known = ChunkTable.rebuild(file, header);
            }
            table.put(0L, known, known.memoryBytes());
        }
        return known;
    }

    private ChunkHead.Placed head(int number) throws IOException {
        ChunkTable chunks = table();
        ChunkHead.Placed found = lastHead;
        if (found == null || found.offset() != chunks.offset(number)) {
            found = ChunkHead.read(file, chunks.position(number), header.nonce(), chunks.offset(number));
            if (!chunks.agreesWith(number, found)) {
                throw Frames.damage("its head does not fit the table");
            }
            lastHead = found;
        }
        return found;
    }

    // ---- Reading

    /** The state of one call of {@link #read}, which assembles a range of the original segment from chunks. */
    private final class Read {
        private final long offset;
        private final byte[] target;
        private final int at;
        private final long needed;
        private final long limit;
        private long next;
        private @Nullable CorruptionException corruption;

        Read(long offset, byte[] target, int at, int least, int most) {
            this.offset = offset;
            this.target = target;
            this.at = at;
            this.needed = Math.min(size(), offset + least);
            this.limit = Math.min(size(), offset + most);
            this.next = offset;
        }

        int run() throws IOException {
            if (next < Frames.SEGMENT_HEADER_LENGTH) {
                take(header.preface(), 0, Frames.SEGMENT_HEADER_LENGTH);
            }
            while (next < needed) {
                ChunkTable chunks = table();
                int number = chunks.atOffset(next);
                try {
                    readChunk(number, head(number));
                } catch (CorruptionException e) {
                    unknown(number < chunks.count() ? chunks.offset(number + 1) : size(), e);
                }
            }
            return (int) (next - offset);
        }

        private void readChunk(int number, ChunkHead.Placed chunk) throws IOException {
            List<ValueSlot> slots = chunk.head().slots();
            // Subtracting origin from a segment offset gives the index in the chunk's bodies (its bytes other than
            // value frames). So origin grows by the length of each value frame that is passed.
            long origin = chunk.offset();
            int first = 0;
            for (; first < slots.size() && slots.get(first).end() <= next; first++) {
                origin += slots.get(first).length();
            }
            int end = first;
            while (end < slots.size() && slots.get(end).offset() < needed) {
                end++;
            }
            if (first < end) {
                origin = readThrough(slots.subList(first, end), number, chunk, origin);
            }
            takeBodies(
                    number,
                    chunk,
                    origin,
                    end < slots.size()
                            ? slots.get(end).offset()
                            : chunk.offset() + chunk.head().length());
        }

        /**
         * Copies the value frames of consecutive slots to the target, together with the body bytes before each. Returns
         * {@code firstOrigin} plus the lengths of those frames.
         */
        private long readThrough(List<ValueSlot> slots, int number, ChunkHead.Placed chunk, long firstOrigin)
                throws IOException {
            int from = slots.get(0).at();
            ValueSlot last = slots.get(slots.size() - 1);
            byte[] stored = stored(chunk.slotsAt() + from, last.at() + last.storedLength() - from);
            long origin = firstOrigin;
            Inflater inflater = new Inflater(true);
            try {
                for (ValueSlot slot : slots) {
                    takeBodies(number, chunk, origin, slot.offset());
                    try {
                        take(
                                slot.unpack(stored, slot.at() - from, inflater, header.dictionary()),
                                slot.offset(),
                                slot.end());
                    } catch (CorruptionException e) {
                        unknown(slot.end(), e);
                    }
                    origin += slot.length();
                }
            } finally {
                inflater.end();
            }
            return origin;
        }

        private void takeBodies(int number, ChunkHead.Placed chunk, long origin, long end) throws IOException {
            if (next < Math.min(needed, end)) {
                try {
                    take(bodies(number, chunk), origin, end);
                } catch (CorruptionException e) {
                    unknown(end, e);
                }
            }
        }

        /**
         * Copies {@code bytes} to the target, from the read's current segment offset up to {@code end}.
         *
         * @param origin the segment offset that corresponds to {@code bytes[0]}
         */
        private void take(byte[] bytes, long origin, long end) {
            int count = (int) (Math.min(limit, end) - next);
            System.arraycopy(bytes, (int) (next - origin), target, at + (int) (next - offset), count);
            next += count;
        }

        private void unknown(long end, CorruptionException cause) {
            int from = at + (int) (next - offset);
            next = Math.min(limit, end);
            Arrays.fill(target, from, at + (int) (next - offset), UNKNOWN);
            corruption = cause;
        }
    }

    @Override
    public int read(long offset, byte[] target, int at, int least, int most) throws IOException {
        return new Read(offset, target, at, least, most).run();
    }

    /**
     * Reconstructs the value frame at a segment offset. Reads only the chunk's head and the value's slot, verifies both
     * checksums on heap copies, and caches neither.
     *
     * @param source supplies the bytes of this file, for example from a memory map
     * @return the frame, or null if anything is wrong, which {@link #read} can then diagnose
     */
    byte @Nullable [] valueFrame(RandomAccessBytes source, long offset) throws IOException {
        ChunkTable chunks = table();
        int number = chunks.atOffset(offset);
        if (number == chunks.count()) {
            return null;
        }
        long position = chunks.position(number);
        try {
            ValueSlot slot = ChunkHead.findSlot(source, position, header.nonce(), chunks.offset(number), offset);
            if (slot == null
                    || slot.at() < 0
                    || position + slot.at() + slot.storedLength() > chunks.position(number + 1)) {
                return null;
            }
            byte[] stored = new byte[slot.storedLength()];
            source.read(position + slot.at(), stored, 0, stored.length);
            return slot.unpack(stored, 0, null, header.dictionary());
        } catch (CorruptionException diagnosedByRead) {
            return null;
        }
    }

    /** Reconstructs the value frame at a segment offset with positional reads, or returns null if anything is wrong. */
    byte @Nullable [] valueFrame(long offset) throws IOException {
        return valueFrame(file::read, offset);
    }

    private byte[] stored(long position, int length) throws IOException {
        return ThinFormat.readPadded(file, position, length).array();
    }

    private byte[] bodies(int number, ChunkHead.Placed chunk) throws IOException {
        byte[] bodies = cache.get(this, number);
        return bodies != null ? bodies : unpack(storedChunk(number, chunk));
    }

    /**
     * A chunk's head and compressed columns, copied from the file so that any thread can decompress them without I/O.
     */
    private record StoredChunk(int number, FrameIndex.Start start, ChunkHead head, byte[] columns) {}

    private StoredChunk storedChunk(int number, ChunkHead.Placed chunk) throws IOException {
        ChunkHead head = chunk.head();
        return new StoredChunk(number, table().start(number), head, stored(chunk.columnsAt(), head.columnsLength()));
    }

    /**
     * Decompresses the next chunks from {@code offset} on, in parallel, and adds them to the cache. Returns the offset
     * at which to call this again. Only the calling thread reads the file, and no work outlives the call.
     */
    long unpackAhead(long offset) throws IOException {
        // Evict this file's earlier chunks. Otherwise each garbage collection would copy a full cache of chunks that
        // are never read again.
        cache.forget(this);
        ChunkTable chunks = table();
        long end = size();
        List<StoredChunk> ahead = new ArrayList<>();
        int number = chunks.atOffset(offset);
        try {
            for (long remainingBytes = cache.bytesAhead(); remainingBytes > 0 && number < chunks.count(); number++) {
                if (chunks.blocks(number) > 0) {
                    ChunkHead.Placed chunk = head(number);
                    remainingBytes -= chunk.head().bodiesLength() + chunk.head().columnsLength();
                    end = chunks.offset(number + 1);
                    if (remainingBytes >= 0) {
                        ahead.add(storedChunk(number, chunk));
                    }
                }
            }
        } catch (CorruptionException reportedWhenTheChunkIsRead) {
            return size();
        }
        ahead.parallelStream().forEach(chunk -> {
            try {
                unpack(chunk);
            } catch (CorruptionException reportedWhenTheChunkIsRead) {
                // Ignored here, so that the blocks before the corruption can still be read.
            }
        });
        return end;
    }

    /** Reconstructs and verifies a chunk's bytes other than value frames, adds them to the cache, and returns them. */
    private byte[] unpack(StoredChunk chunk) throws CorruptionException {
        ChunkHead head = chunk.head;
        List<byte[]> columns = columns(head.columns(), chunk.columns);
        byte[] bodies;
        if (columns.size() == ColumnWriter.COLUMNS) {
            bodies = new ColumnReader(header, chunk.start, columns.get(0)).bodies(head, columns);
        } else if (columns.size() == 1 && columns.get(0).length == head.bodiesLength()) {
            bodies = columns.get(0);
        } else {
            throw Frames.damage("its columns do not fit its length");
        }
        Frames.checkCrc("unpacked blocks", head.bodiesCrc(), Frames.crc(bodies, 0, head.bodiesLength()));
        cache.put(this, chunk.number, bodies);
        return bodies;
    }

    private static List<byte[]> columns(List<ChunkHead.Column> wanted, byte[] stored) throws CorruptionException {
        checkColumns(wanted, stored);
        List<byte[]> columns = new ArrayList<>();
        Inflater inflater = new Inflater(true);
        try {
            int at = 0;
            for (ChunkHead.Column column : wanted) {
                ByteBuffer stream = ByteBuffer.wrap(stored, at, column.storedLength());
                byte[] bytes = new byte[column.length()];
                if (column.storedLength() == bytes.length) {
                    stream.get(bytes);
                } else if (Deflate.expand(inflater, Deflate.NO_DICTIONARY, stream, bytes, 0) != bytes.length) {
                    throw Frames.damage("a column does not decompress to " + bytes.length + " bytes");
                }
                columns.add(bytes);
                at += column.storedLength();
            }
        } finally {
            inflater.end();
        }
        return columns;
    }

    private static void checkColumns(List<ChunkHead.Column> columns, byte[] stored) throws CorruptionException {
        int at = 0;
        for (ChunkHead.Column column : columns) {
            Frames.checkCrc("column", column.crc(), Frames.crc(stored, at, at + column.storedLength()));
            at += column.storedLength();
        }
    }

    /**
     * Returns the header and authors of the block that contains {@code sequence}, by decompressing only its chunk's
     * first column. Returns null if the chunk has several blocks, lacks the block's Merkle root, or is corrupt.
     */
    @Nullable
    BlockOutline outline(long sequence) throws IOException {
        ChunkTable chunks = table();
        int number = chunks.atSequence(sequence);
        if (chunks.blocks(number) != 1) {
            return null;
        }
        try {
            ChunkHead.Placed chunk = head(number);
            List<ChunkHead.Column> all = chunk.head().columns();
            if (all.size() != ColumnWriter.COLUMNS) {
                return null;
            }
            byte[] first = columns(
                            all.subList(0, 1),
                            stored(chunk.columnsAt(), all.get(0).storedLength()))
                    .get(0);
            BlockOutline outline = new ColumnReader(header, chunks.start(number), first).outline();
            return outline != null
                            && outline.header().entryCount() == chunk.head().entries()
                    ? outline
                    : null;
        } catch (CorruptionException reportedWhenTheBlockIsRead) {
            return null;
        }
    }

    // ---- Diagnosing corruption

    /** Returns the corruption that makes the byte at a segment offset unreadable, or null if that byte is readable. */
    @Nullable
    CorruptionException damageAt(String name, long offset) throws IOException {
        Read read = new Read(offset, new byte[1], 0, 1, 1);
        read.run();
        return read.corruption == null ? null : located(name, offset, read.corruption);
    }

    private CorruptionException located(String name, long offset, CorruptionException corruption) throws IOException {
        ChunkTable chunks = table();
        int number = chunks.atOffset(offset);
        long end = number < chunks.count() ? chunks.offset(number + 1) : size();
        return new CorruptionException(
                name,
                offset,
                end - offset,
                "the chunk at byte " + chunks.position(number) + " of the packed file is damaged: "
                        + corruption.reason());
    }

    /**
     * Verifies the file's length, both header copies, and the chunk table. These parts are redundant, so ordinary reads
     * do not report their corruption.
     */
    void checkSpareParts(String name) throws IOException {
        try {
            if (file.size() != fileSize()) {
                throw Frames.damage("expected " + fileSize() + " bytes, found " + file.size());
            }
            checkCopy(0, header.front());
            ChunkTable.read(file, header);
            checkCopy(header.fields().copyAt(), header.back());
        } catch (CorruptionException e) {
            throw new CorruptionException(name, 0, 0, "the packed file is damaged outside its blocks: " + e.reason());
        }
    }

    private void checkCopy(long position, byte[] expected) throws IOException {
        int wrong = Arrays.mismatch(expected, stored(position, expected.length));
        if (wrong >= 0) {
            throw Frames.damage("byte " + (position + wrong) + " differs from the other copy of the header");
        }
    }

    @Override
    public boolean isDamaged() throws IOException {
        try {
            checkSpareParts("");
            for (int number = 0; number < table().count(); number++) {
                head(number);
            }
            return false;
        } catch (CorruptionException e) {
            return true;
        }
    }

    // ---- Erasing

    @Override
    public void overwrite(WritableFile out, long offset, byte[] erased) throws IOException {
        ChunkHead.Placed chunk;
        try {
            chunk = head(table().atOffset(offset));
        } catch (CorruptionException corruptChunkHead) {
            return;
        }
        for (ValueSlot slot : chunk.head().slots()) {
            if (slot.offset() == offset && slot.salted() && slot.storedLength() > 0) {
                out.write(chunk.slotsAt() + slot.at(), slot.erased(), 0, slot.storedLength());
            }
        }
    }

    /**
     * Copies the file without the slots of erased values, and returns the copy's length in bytes. Nothing is
     * recompressed. A corrupt or partly erased slot is copied unchanged, with its invalid checksum.
     */
    long writeCompact(String name, @Nullable WritableFile out, LongConsumer progress) throws IOException {
        checkSpareParts(name);
        ChunkWriter copy = new ChunkWriter(out, header.preface());
        progress.accept(Frames.SEGMENT_HEADER_LENGTH);
        ChunkTable chunks = table();
        for (int number = 0; number < chunks.count(); number++) {
            try {
                ChunkHead.Placed chunk = head(number);
                copyChunk(chunk, copy);
                progress.accept(chunk.head().length());
            } catch (CorruptionException e) {
                throw located(name, chunks.offset(number), e);
            }
        }
        return copy.finish();
    }

    private void copyChunk(ChunkHead.Placed chunk, ChunkWriter copy) throws IOException {
        ChunkHead head = chunk.head();
        byte[] columns = stored(chunk.columnsAt(), head.columnsLength());
        checkColumns(head.columns(), columns);
        byte[] stored = stored(chunk.slotsAt(), head.slotsLength());
        List<ValueSlot> slots = new ArrayList<>();
        int kept = 0;
        for (ValueSlot slot : head.slots()) {
            int length = slot.isErased(stored, slot.at()) ? 0 : slot.storedLength();
            System.arraycopy(stored, slot.at(), stored, kept, length);
            slots.add(slot.movedTo(kept, length));
            kept += length;
        }
        copy.add(head.withSlots(slots), columns, stored);
    }
}
