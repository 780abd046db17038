package io.blockdb.db.verify;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.SequenceSet;
import io.blockdb.io.WritableFile;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerScanner;
import io.blockdb.segments.SegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which background verification (scrubbing) saves its {@link AuditState}, so that a round can resume after
 * a restart. It contains no values, and consists of chunks:
 * <pre>
 *   chunk:        i32 length | content | i32 CRC32C of the content of all chunks so far
 *   first chunk:  "BDBV" | u8 version 1 | i64 blocks checked | the owner | the state without its sets
 *   then:         for each set of sequences, chunks of its pages and an empty chunk
 * </pre>
 *
 * <p>The <i>owner</i> identifies the data that was verified: the path of the data directory, the point after the last
 * checked block, and the header of its segment, which has a random nonce. So the file is ignored in a copy of the
 * directory, or beside another member's ledger.
 *
 * <p>Threading: not thread-safe.
 */
final class ScrubFile {
    /** The file's path, relative to the data directory. */
    static final String PATH = "index/SCRUB";

    private static final Logger LOG = LoggerFactory.getLogger(ScrubFile.class);
    private static final int MAGIC = 0x42444256;
    private static final int VERSION = 1;
    private static final int CHUNK_LENGTH_MAX = 64 << 20;
    private static final int SEGMENT_HEADER_LENGTH = 96;

    private final FileSystem files;
    private final DataDirectory directory;
    private final OpenLedger open;
    private final Path path;
    private final Path temporary;
    private long size;

    ScrubFile(FileSystem files, DataDirectory directory, OpenLedger open) {
        this.files = files;
        this.directory = directory;
        this.open = open;
        this.path = directory.root().resolve(PATH);
        this.temporary = directory.root().resolve(PATH + ".tmp");
    }

    /** Returns the file's length in bytes when it was last read or written; 0 if there is no usable file. */
    long size() {
        return size;
    }

    /** Reads or writes chunks sequentially, and keeps their running checksum. */
    private static final class Chunks {
        private final CRC32C checksum = new CRC32C();
        private long offset;

        void write(WritableFile file, ByteWriter content) throws IOException {
            checksum.update(content.array(), 0, content.size());
            ByteWriter chunk = new ByteWriter(content.size() + 2 * Integer.BYTES);
            chunk.i32(content.size()).bytes(content.array(), 0, content.size()).i32((int) checksum.getValue());
            file.write(offset, chunk.array(), 0, chunk.size());
            offset += chunk.size();
        }

        ByteReader read(ReadableFile file) throws IOException {
            int length = ByteBuffer.wrap(bytes(file, Integer.BYTES)).getInt();
            if (length < 0 || length > Math.min(CHUNK_LENGTH_MAX, file.size() - offset)) {
                throw new CorruptionException(PATH, offset, 0, "a chunk cannot have " + length + " bytes");
            }
            byte[] content = bytes(file, length + Integer.BYTES);
            checksum.update(content, 0, length);
            if (ByteBuffer.wrap(content).getInt(length) != (int) checksum.getValue()) {
                throw new CorruptionException(PATH, offset, 0, "a checksum is wrong");
            }
            return new ByteReader(PATH, 0, content, 0, length);
        }

        private byte[] bytes(ReadableFile file, int length) throws IOException {
            byte[] bytes = new byte[length];
            if (file.read(offset, bytes, 0, length) < length) {
                throw new CorruptionException(PATH, offset, 0, "the file is cut short");
            }
            offset += length;
            return bytes;
        }
    }

    private static List<SequenceSet> sets(AuditState state) {
        return List.of(state.erased, state.missing, state.ruleEntries, state.openParts);
    }

    /** Atomically replaces the file with this state. */
    void write(AuditState state) throws IOException {
        deleteIfExists(temporary);
        Chunks chunks = new Chunks();
        // Let no other user read the file, because anyone with its hash key could forge an index with matching sums.
        try (WritableFile file = files.createPrivate(temporary)) {
            chunks.write(file, head(state));
            for (SequenceSet set : sets(state)) {
                for (long from = set.next(0); from != SequenceSet.NONE; ) {
                    ByteWriter pages = new ByteWriter(4096);
                    from = set.encodeSome(pages, from);
                    chunks.write(file, pages);
                }
                chunks.write(file, new ByteWriter(1));
            }
            file.sync();
        } catch (IOException e) {
            try {
                deleteIfExists(temporary);
            } catch (IOException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
        files.rename(temporary, path);
        files.syncDirectory(directory.index());
        size = chunks.offset;
    }

    private ByteWriter head(AuditState state) throws IOException {
        ByteWriter out = new ByteWriter(4096);
        out.i32(MAGIC).u8(VERSION).i64(state.point.blocks());
        out.sized(owner(state.point.movedTo(pointAfter(state.point.blocks()).place())));
        out.bytes(state.hashKey).i64(state.erasuresDoneThrough).i64(state.ledgerSums.end());
        out.i64(state.bytesDone).sized(state.indexKey == null ? new byte[0] : state.indexKey);
        state.ledgerSums.encode(out);
        state.indexSums.encode(out);
        out.varint(state.treeHashes.size());
        state.treeHashes.forEach(hash -> out.bytes(hash.toBytes()));
        out.varint(state.usedTables.size());
        state.usedTables.forEach(table -> out.text(table.toString()));
        return out;
    }

    /**
     * Returns the point directly after the first {@code blocks} blocks. If the last of them ends a segment, that is
     * before the seal, rather than in the next segment.
     */
    private LedgerPoint pointAfter(long blocks) throws IOException {
        LedgerBlock last = open.ledger().bodyAtHeight(blocks - 1);
        BlockPlace place = last.place();
        return open.ledger()
                .pointAt(blocks)
                .movedTo(new BlockPlace(place.segment(), place.offset() + last.frameLength()));
    }

    private byte[] owner(LedgerPoint point) throws IOException {
        byte[] header = new byte[SEGMENT_HEADER_LENGTH];
        Path segment = directory.root().resolve(LedgerScanner.fileName(point.place()));
        try (SegmentFile file = SegmentFile.open(files, segment)) {
            file.read(0, header, 0, header.length);
        }
        ByteWriter out = new ByteWriter(256);
        out.text(directory.root().toAbsolutePath().normalize().toString()).bytes(header);
        point.encode(out);
        return out.toBytes();
    }

    /**
     * Returns the saved state. Returns null if there is none, or if the file is corrupt or does not belong to this
     * ledger.
     */
    @Nullable
    AuditState read() throws IOException {
        size = 0;
        if (!files.exists(path)) {
            return null;
        }
        try (ReadableFile file = files.openForReading(path)) {
            Chunks chunks = new Chunks();
            AuditState state = head(chunks.read(file));
            for (SequenceSet set : sets(state)) {
                for (ByteReader pages; (pages = chunks.read(file)).remaining() > 0; ) {
                    set.decode(pages);
                }
            }
            size = chunks.offset;
            return state;
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn("verifying in the background begins again, because {} cannot be used: {}", path, e.getMessage());
            return null;
        }
    }

    private AuditState head(ByteReader in) throws IOException {
        if (in.i32() != MAGIC || in.u8() != VERSION) {
            throw in.corrupt(0, "it has another format");
        }
        long blocks = in.i64();
        LedgerPoint head = open.ledger().head();
        LedgerPoint point = head == null || blocks < 1 || blocks > head.blocks() ? null : pointAfter(blocks);
        if (point == null || !Arrays.equals(in.sized(), owner(point))) {
            throw in.corrupt(0, "it belongs to another ledger or directory");
        }
        byte[] hashKey = in.bytes(EntryHash.KEY_LENGTH);
        long erasuresDoneThrough = in.i64();
        long entriesEnd = in.i64();
        if (entriesEnd < 0 || entriesEnd > open.entries()) {
            throw in.corrupt(0, "expected at most " + open.entries() + " entries, found " + entriesEnd);
        }
        AuditState state = new AuditState(hashKey, erasuresDoneThrough, entriesEnd, point);
        state.bytesDone = in.i64();
        byte[] indexKey = in.sized();
        state.indexKey = indexKey.length == 0 ? null : indexKey;
        state.ledgerSums.decode(in);
        state.indexSums.decode(in);
        state.treeHashes = new ArrayList<>();
        for (long left = in.varint(); left > 0; left--) {
            state.treeHashes.add(Hash.of(in.bytes(Hash.LENGTH)));
        }
        state.usedTables = new HashSet<>();
        for (long left = in.varint(); left > 0; left--) {
            state.usedTables.add(TableName.of(in.text()));
        }
        in.expectEnd("the state");
        return state;
    }

    /** Deletes the saved state, so that the next round starts from block 0. */
    void delete() throws IOException {
        size = 0;
        deleteIfExists(temporary);
        if (deleteIfExists(path)) {
            files.syncDirectory(directory.index());
        }
    }

    private boolean deleteIfExists(Path file) throws IOException {
        boolean exists = files.exists(file);
        if (exists) {
            files.delete(file);
        }
        return exists;
    }
}
