package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.hashing.HashBatch;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.MerkleTree;
import io.blockdb.segments.Lz4;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A decoded block of the ledger: its header, the entries' leaf data, and the values. The checksums of the frame's head
 * and body are already verified. A value frame's checksum is verified when the value is read, and hashes only on
 * request ({@link #checkEntriesRoot}, {@link #checkValues()}).
 *
 * <p>Threading: not thread-safe, but any number of threads may read the block after {@link #settle}.
 */
public final class LedgerBlock {
    private final String file;
    private final long segment;
    private final FrameFormat.Head head;
    /**
     * The bytes of the block's full frame, starting at index 0. They lack the value frames if only the body was read.
     */
    private final byte[] frame;

    private final BlockHeader header;

    // ---- Offsets of the entries and values, as defined by FrameLayout
    private final int[] leafOffsets;
    private final int[] valueOffsets;
    private final int smallOffset;

    private byte @Nullable [] smallValues;
    private @Nullable Hash hash;

    private LedgerBlock(
            String file, long segment, FrameFormat.Head head, byte[] frame, BlockHeader header, FrameLayout layout) {
        this.file = file;
        this.segment = segment;
        this.head = head;
        this.frame = frame;
        this.header = header;
        this.leafOffsets = layout.leafOffsets();
        this.valueOffsets = layout.valueOffsets();
        this.smallOffset = layout.smallOffset();
    }

    /**
     * Verifies the body checksum of a frame whose head is already parsed, and decodes the block. The array is not
     * copied.
     */
    static LedgerBlock decode(String file, long segment, FrameFormat.Head head, byte[] frame) throws IOException {
        return of(file, segment, head, frame, FrameLayout.header(file, head, frame));
    }

    /** Decodes a frame whose checksums and block header are already checked. The array is not copied. */
    static LedgerBlock of(String file, long segment, FrameFormat.Head head, byte[] frame, BlockHeader header)
            throws IOException {
        return new LedgerBlock(file, segment, head, frame, header, FrameLayout.of(file, head, frame, header));
    }

    /**
     * Decodes a block that another server has sent as the bytes of {@link #array}. Checks only the checksums of its
     * head and body, and its structure.
     *
     * @param from the sender's name, for error messages
     */
    public static LedgerBlock received(String from, byte[] frame) throws IOException {
        if (frame.length < FrameFormat.HEAD_LENGTH) {
            throw new CorruptionException(from, 0, frame.length, "the block has only " + frame.length + " bytes");
        }
        ByteBuffer head = ByteBuffer.wrap(frame);
        FrameFormat.Head parsed = FrameFormat.parseHead(from, frame, 0, head.getLong(8), head.getLong(16));
        if (parsed.frameLength() != frame.length) {
            throw new CorruptionException(
                    from, 0, frame.length, "expected a block of " + parsed.frameLength() + " bytes");
        }
        return decode(from, 0, parsed, frame);
    }

    public BlockHeader header() {
        return header;
    }

    /** Returns the block's hash, which is computed from its header on first use. */
    public Hash hash() {
        Hash known = hash;
        if (known == null) {
            known = MerkleTree.leafHash(frame, FrameFormat.HEAD_LENGTH, BlockHeader.LENGTH);
            hash = known;
        }
        return known;
    }

    /** Returns a copy of the 112 bytes of the encoded block header. */
    public byte[] headerBytes() {
        return Arrays.copyOfRange(frame, FrameFormat.HEAD_LENGTH, FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH);
    }

    /** Returns the segment number and offset of the block's frame. */
    public BlockPlace place() {
        return new BlockPlace(segment, head.offset());
    }

    /** Returns the position in the consensus log of the proposal that created the block, or {@link Position#NONE}. */
    public Position position() {
        return head.position();
    }

    /** Returns the number of blocks that were known to be synced when this block was written. */
    public long durableBlocks() {
        return head.durableBlocks();
    }

    /** Returns the number of bytes that the block takes in its segment. */
    public int frameLength() {
        return head.frameLength();
    }

    public int entryCount() {
        return leafOffsets.length - 1;
    }

    /** Returns whether this block contains the entry with this sequence number. */
    public boolean holds(long sequence) {
        return sequence >= header.firstSequence() && sequence - header.firstSequence() < entryCount();
    }

    /** Returns whether the block has any salted value. Only salted values can be erased. */
    public boolean hasSaltedValues() {
        for (int i = 0; i < entryCount(); i++) {
            if (BlockEntry.saltLength(frame, leafOffsets[i]) > 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the entries from index {@code from} (inclusive) to {@code to} (exclusive) all have the same
     * author.
     */
    public boolean hasOneAuthor(int from, int to) {
        for (int i = from + 1; i < to; i++) {
            if (!BlockEntry.haveSameAuthor(frame, leafOffsets[from], leafOffsets[i])) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the offset in {@link #array} of an entry's leaf data. If {@code index} equals {@link #entryCount},
     * returns the offset at which the block's leaf data ends.
     */
    int leafOffset(int index) {
        return leafOffsets[index];
    }

    /** Returns a copy of an entry's leaf data, which is the encoded entry without its value. */
    public byte[] leafBytes(int index) {
        return Arrays.copyOfRange(frame, leafOffsets[index], leafOffsets[index + 1]);
    }

    /**
     * Returns a copy of an entry's leaf data with {@link EntryLeaf#FLAG_JOINED} cleared, as if the entry were the last
     * of its batch.
     */
    public byte[] leafAlone(int index) {
        byte[] leaf = leafBytes(index);
        leaf[FrameLayout.FLAGS_OFFSET] &= (byte) ~EntryLeaf.FLAG_JOINED;
        return leaf;
    }

    /**
     * Returns the internal array that holds the block's full frame. It must not be modified, because the results of
     * {@link #leaf} refer to it.
     */
    public byte[] array() {
        return frame;
    }

    /** Parses the leaf data of an entry and checks it against all rules of LEDGER.md. */
    public EntryLeaf leaf(int index) throws CorruptionException {
        try {
            return EntryLeaf.parse(frame, leafOffsets[index], leafOffsets[index + 1] - leafOffsets[index]);
        } catch (MalformedException e) {
            throw FrameLayout.corrupt(file, head, "entry " + index + ": " + e.getMessage(), e);
        }
    }

    /** Returns the location of an entry's value frame, or null if the value is stored inline. */
    public @Nullable ValueLocation valuePlace(int index) {
        int leaf = leafOffsets[index];
        if (!isFramed(index)) {
            return null;
        }
        return new ValueLocation(
                segment,
                head.offset() + valueOffsets[index],
                BlockEntry.valueLength(frame, leaf),
                BlockEntry.saltLength(frame, leaf));
    }

    /** Returns an entry's value. If the value has its own frame, verifies that frame's checksum. */
    @SuppressWarnings("ReferenceEquality") // Tests whether the values share the array of the frame.
    public StoredValue value(int index) throws CorruptionException {
        int leaf = leafOffsets[index];
        int length = BlockEntry.valueLength(frame, leaf);
        int at = valueOffsets[index];
        if (!isFramed(index)) {
            byte[] values = smallValues();
            int from = values == frame ? smallOffset + at : at;
            return StoredValue.unsalted(Arrays.copyOfRange(values, from, from + length));
        }
        return ValueFrameFormat.parse(
                file,
                head.offset() + at,
                frame,
                at,
                valueFrameEnd(index) - at,
                length,
                BlockEntry.saltLength(frame, leaf),
                true);
    }

    /**
     * Verifies the checksums of value frames, which decoding a block does not do.
     *
     * @param salted true to check only the salted values; false to check only the unsalted ones, which can never be
     *     erased
     */
    void checkValueFrames(boolean salted) throws CorruptionException {
        for (int i = 0; i < entryCount(); i++) {
            if (isFramed(i) && BlockEntry.saltLength(frame, leafOffsets[i]) > 0 == salted) {
                checkValueFrame(i);
            }
        }
    }

    private void checkValueFrame(int index) throws CorruptionException {
        ValueFrameFormat.check(
                file,
                head.offset() + valueOffsets[index],
                frame,
                valueOffsets[index],
                valueFrameLength(index),
                BlockEntry.valueLength(frame, leafOffsets[index]),
                BlockEntry.saltLength(frame, leafOffsets[index]),
                true);
    }

    /** Returns whether an entry's value frame passes its checks and is not erased, not even partly. */
    private boolean isIntact(int index) {
        try {
            checkValueFrame(index);
            return !ValueFrameFormat.isErased(frame, valueOffsets[index]);
        } catch (CorruptionException e) {
            return false;
        }
    }

    /** Returns whether an entry has a value frame that is marked as erased. */
    public boolean isOverwritten(int index) {
        return isFramed(index) && ValueFrameFormat.isErased(frame, valueOffsets[index]);
    }

    private boolean isFramed(int index) {
        return BlockEntry.isFramed(frame, leafOffsets[index], head.inlineValueLimit());
    }

    private int valueFrameEnd(int index) {
        for (int i = index + 1; i < valueOffsets.length; i++) {
            if (isFramed(i)) {
                return valueOffsets[i];
            }
        }
        return head.frameLength();
    }

    /**
     * Returns the array that holds the uncompressed inline values: a separate array if they were compressed, and
     * otherwise the frame itself.
     */
    private byte[] smallValues() throws CorruptionException {
        byte[] values = smallValues;
        if (values == null) {
            values = head.lz4()
                    ? Lz4.decompress(
                            file, head.offset(), frame, smallOffset, head.smallStoredLength(), head.smallRawLength())
                    : frame;
            smallValues = values;
        }
        return values;
    }

    /** Returns the entries with their values and recomputed leaf hashes, ready to be appended to another ledger. */
    public List<BlockEntry> entries() throws CorruptionException {
        List<BlockEntry> entries = new ArrayList<>(entryCount());
        for (int i = 0; i < entryCount(); i++) {
            byte[] leafHash = new byte[Hash.LENGTH];
            MerkleTree.leafHash(frame, leafOffsets[i], leafOffsets[i + 1] - leafOffsets[i], leafHash, 0);
            entries.add(new BlockEntry(leafBytes(i), leafHash, value(i)));
        }
        return entries;
    }

    /**
     * Returns the concatenated 32-byte leaf hashes of the entries from index {@code from} (inclusive) to {@code to}
     * (exclusive).
     */
    public byte[] leafHashes(int from, int to) {
        byte[] hashes = new byte[(to - from) * Hash.LENGTH];
        for (int i = from; i < to; i++) {
            int length = leafOffsets[i + 1] - leafOffsets[i];
            MerkleTree.leafHash(frame, leafOffsets[i], length, hashes, (i - from) * Hash.LENGTH);
        }
        return hashes;
    }

    /**
     * Initialises all lazily computed fields, so that several threads can then read the block.
     *
     * @return the block's approximate heap size in bytes
     */
    @SuppressWarnings("ReferenceEquality") // Tests whether the values share the array of the frame.
    public int settle() throws CorruptionException {
        hash();
        byte[] values = smallValues();
        return frame.length + (values == frame ? 0 : values.length) + 2 * Integer.BYTES * leafOffsets.length;
    }

    /** Recomputes the Merkle root of the entries, and throws if it differs from the root in the header. */
    public void checkEntriesRoot() throws CorruptionException {
        if (!VectorChecks.rootMatches(this)) {
            checkRoot(leafHashes(0, entryCount()));
        }
    }

    /**
     * Returns the concatenated leaf hashes of all entries, after checking them against the Merkle root in the header.
     *
     * @param vectorised whether the returned hashes may be computed by {@link HashBatch#vectorised} instead of the JDK
     */
    public byte[] checkedLeafHashes(boolean vectorised) throws CorruptionException {
        byte[] hashes;
        try (HashBatch batch = vectorised ? HashBatch.vectorised(entryCount()) : null) {
            hashes = batch == null ? leafHashes(0, entryCount()) : VectorChecks.leafHashes(batch, this);
        }
        if (VectorChecks.rootMatches(this, hashes)
                || MerkleTree.root(hashes.clone(), entryCount()).equals(header.entriesRoot())) {
            return hashes;
        }
        hashes = leafHashes(0, entryCount());
        checkRoot(hashes.clone());
        return hashes;
    }

    /** Throws unless the leaf hashes yield the header's Merkle root. Overwrites {@code hashes} in the process. */
    private void checkRoot(byte[] hashes) throws CorruptionException {
        Hash found = MerkleTree.root(hashes, entryCount());
        if (!found.equals(header.entriesRoot())) {
            throw corrupt("entries root mismatch: expected " + header.entriesRoot() + ", found " + found);
        }
    }

    /**
     * Returns true if the vectorised fast path confirms that every value is present and matches its entry's digest.
     * False does not imply corruption, because the fast path may not apply.
     */
    public boolean valuesAreConfirmed() {
        return VectorChecks.valuesMatch(this);
    }

    /**
     * Compares every value with the digest in its entry. Values marked as erased are accepted, without checking that an
     * entry of {@code _erasures} erased them.
     */
    public void checkValues() throws CorruptionException {
        if (valuesAreConfirmed()) {
            return;
        }
        for (int i = 0; i < entryCount(); i++) {
            checkValue(i);
        }
    }

    /**
     * Compares every value with the digest in its entry. It skips the values that {@code erased} lists, because an
     * erasure may be overwriting them right now. Any other value that is marked as erased counts as corruption.
     */
    public void checkValues(ErasedValues erased) throws IOException {
        if (valuesAreConfirmed()) {
            return;
        }
        for (int i = 0; i < entryCount(); i++) {
            boolean mayBeGone =
                    BlockEntry.saltLength(frame, leafOffsets[i]) > 0 && erased.isErased(header.firstSequence() + i);
            if (!mayBeGone && checkValue(i)) {
                throw erasedWithoutEntry(i);
            }
        }
    }

    /**
     * Compares an entry's value with its digest, and throws if they differ.
     *
     * @return true if the value is marked as erased, and so was not compared
     */
    public boolean checkValue(int index) throws CorruptionException {
        EntryLeaf leaf = leaf(index);
        StoredValue value = value(index);
        if (value.isErased()) {
            return true;
        }
        if (!leaf.digestMatches(value.salt(), value.value())) {
            throw wrongValue(index, leaf);
        }
        return false;
    }

    /** Creates the exception for a value that does not match the digest in its entry. */
    CorruptionException wrongValue(int index, EntryLeaf leaf) {
        return corrupt("entry " + index + " (sequence " + (header.firstSequence() + index)
                + "): the value does not match the entry: expected digest " + leaf.valueDigest());
    }

    /** Creates the exception for a value that is marked as erased, although no entry of {@code _erasures} erased it. */
    public CorruptionException erasedWithoutEntry(int index) {
        return corrupt("entry " + index + " (sequence " + (header.firstSequence() + index)
                + "): the value is erased, but no entry of _erasures erased it");
    }

    /** Returns the length of an entry's salt in bytes: 16 for an erasable value, otherwise 0. */
    public int saltLength(int index) {
        return BlockEntry.saltLength(frame, leafOffsets[index]);
    }

    /**
     * Returns the location of a value that is to be erased.
     *
     * @throws CorruptionException if the value has no salt, and so is not erasable
     */
    ValueLocation erasablePlace(int index) throws CorruptionException {
        ValueLocation location = valuePlace(index);
        if (location == null || location.saltLength() == 0) {
            throw corrupt("entry " + index + " (sequence " + (header.firstSequence() + index)
                    + ") was erased by an entry of _erasures, but it has no salt");
        }
        return location;
    }

    /** Returns the length in bytes of an entry's value frame, including padding. The value must have its own frame. */
    int valueFrameLength(int index) {
        return valueFrameEnd(index) - valueOffsets[index];
    }

    /**
     * Returns the bytes with which an erasure overwrites a salted value's frame. The array is as long as that frame.
     */
    byte[] erasedFrame(int index) {
        byte[] erased = new byte[valueFrameLength(index)];
        ValueFrameFormat.encodeErased(
                BlockEntry.valueLength(frame, leafOffsets[index]), saltLength(index), erased, 0, erased.length);
        return erased;
    }

    /**
     * Blanks the erased values in this in-memory block, even if they are still wholly or partly on disk.
     *
     * @throws CorruptionException if a value is marked as erased, but {@code erased} does not list it
     */
    void hideErased(ErasedValues erased) throws IOException {
        for (int i = 0; i < entryCount(); i++) {
            if (saltLength(i) == 0) {
                continue;
            }
            long sequence = header.firstSequence() + i;
            if (erased.isErased(sequence) || (erased.mayBeBehind() && !isIntact(i) && erased.isErasedByNow(sequence))) {
                byte[] hidden = erasedFrame(i);
                System.arraycopy(hidden, 0, frame, valueOffsets[i], hidden.length);
            } else if (ValueFrameFormat.isErased(frame, valueOffsets[i])) {
                throw erasedWithoutEntry(i);
            }
        }
    }

    /** Blanks all salted values in this in-memory block, as if they were erased. */
    public void hideSaltedValues() throws IOException {
        hideErased(sequence -> true);
    }

    /** Creates an exception that reports corruption at this block's file and offset. */
    public CorruptionException corrupt(String reason) {
        return FrameLayout.corrupt(file, head, reason, null);
    }

    /** Throws unless the block's header has the expected ledger id. */
    void checkLedger(LedgerId expected) throws CorruptionException {
        if (!header.ledgerId().equals(expected)) {
            throw corrupt("the block belongs to another ledger: expected " + expected + ", found " + header.ledgerId());
        }
    }

    /**
     * Checks that the block continues the chain at {@code before}: height, first sequence and previous hash must match,
     * and the timestamp must not decrease.
     */
    public void checkFollows(LedgerPoint before) throws CorruptionException {
        follow(before);
    }

    /**
     * Checks that the block continues the chain at {@code before}: height, first sequence and previous hash must match,
     * and the timestamp must not decrease.
     *
     * @return the point after this block, in the same segment
     */
    LedgerPoint follow(LedgerPoint before) throws CorruptionException {
        expect("height", before.blocks(), header.height());
        expect("first sequence", before.entries(), header.firstSequence());
        if (!before.lastHash().equals(header.previousHash())) {
            throw corrupt("block " + header.height() + " does not follow the previous one: expected previous hash "
                    + before.lastHash() + ", found " + header.previousHash());
        }
        if (header.timestamp() < before.timestamp()) {
            throw corrupt("timestamp " + header.timestamp() + " is before the previous block's " + before.timestamp());
        }
        return pointBehind();
    }

    /** Returns the point after this block, in the same segment. */
    public LedgerPoint pointBehind() {
        return new LedgerPoint(
                header.height() + 1,
                header.firstSequence() + header.entryCount(),
                hash(),
                header.timestamp(),
                head.position(),
                new BlockPlace(segment, head.offset() + head.frameLength()));
    }

    private void expect(String what, long expected, long found) throws CorruptionException {
        if (expected != found) {
            throw corrupt(what + ": expected " + expected + ", found " + found);
        }
    }
}
