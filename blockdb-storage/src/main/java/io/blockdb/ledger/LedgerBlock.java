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
 * A block of the ledger: header, leaf data and values. Its checksums have been verified, but not its hashes
 * ({@link #checkEntriesRoot} does that).
 *
 * <p>Threading: one thread at a time; after {@link #settle} any number of threads.
 */
public final class LedgerBlock {
    private final String file;
    private final long segment;
    private final FrameFormat.Head head;
    /** The frame, which begins at index 0. */
    private final byte[] frame;

    private final BlockHeader header;

    // ---- As in FrameLayout.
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

    /** Reads a complete frame whose head was already parsed. The array is not copied. */
    static LedgerBlock decode(String file, long segment, FrameFormat.Head head, byte[] frame) throws IOException {
        return of(file, segment, head, frame, FrameLayout.header(file, head, frame));
    }

    /** Reads the entries of a frame whose checksums and block header were checked. */
    static LedgerBlock of(String file, long segment, FrameFormat.Head head, byte[] frame, BlockHeader header)
            throws IOException {
        return new LedgerBlock(file, segment, head, frame, header, FrameLayout.of(file, head, frame, header));
    }

    /**
     * Reads a block that another member of the cluster sent: the bytes of {@link #array}. Checks only its checksum and
     * structure.
     *
     * @param from the sender, for messages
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

    /** The block's header. */
    public BlockHeader header() {
        return header;
    }

    /** The block's hash. */
    public Hash hash() {
        Hash known = hash;
        if (known == null) {
            known = MerkleTree.leafHash(frame, FrameFormat.HEAD_LENGTH, BlockHeader.LENGTH);
            hash = known;
        }
        return known;
    }

    /** A copy of the header's 112 bytes. */
    public byte[] headerBytes() {
        return Arrays.copyOfRange(frame, FrameFormat.HEAD_LENGTH, FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH);
    }

    /** The location of the block. */
    public BlockPlace place() {
        return new BlockPlace(segment, head.offset());
    }

    /** The consensus position of the proposal from which the block was created. */
    public Position position() {
        return head.position();
    }

    /** Number of blocks that were known to be synced when this one was written. */
    public long durableBlocks() {
        return head.durableBlocks();
    }

    /** Length of the block in its segment, in bytes. */
    public int frameLength() {
        return head.frameLength();
    }

    /** Number of entries. */
    public int entryCount() {
        return leafOffsets.length - 1;
    }

    /** Whether this block contains the entry with a sequence number. */
    public boolean holds(long sequence) {
        return sequence >= header.firstSequence() && sequence - header.firstSequence() < entryCount();
    }

    /** Whether any value has a salt, so that it can be erased. */
    public boolean hasSaltedValues() {
        for (int i = 0; i < entryCount(); i++) {
            if (BlockEntry.saltLength(frame, leafOffsets[i]) > 0) {
                return true;
            }
        }
        return false;
    }

    /** Whether the entries from {@code from} to {@code to} - 1 have the same author. */
    public boolean hasOneAuthor(int from, int to) {
        for (int i = from + 1; i < to; i++) {
            if (!BlockEntry.haveSameAuthor(frame, leafOffsets[from], leafOffsets[i])) {
                return false;
            }
        }
        return true;
    }

    /** Where the leaf data of an entry begins in {@link #array}; for {@link #entryCount}, where the last one ends. */
    int leafOffset(int index) {
        return leafOffsets[index];
    }

    /** A copy of the leaf data of an entry. */
    public byte[] leafBytes(int index) {
        return Arrays.copyOfRange(frame, leafOffsets[index], leafOffsets[index + 1]);
    }

    /** As {@link #leafBytes}, as if the entry were the last of its batch. */
    public byte[] leafAlone(int index) {
        byte[] leaf = leafBytes(index);
        leaf[FrameLayout.FLAGS_OFFSET] &= (byte) ~EntryLeaf.FLAG_JOINED;
        return leaf;
    }

    /** The array with the full frame, to which the results of {@link #leaf} refer. It must not be modified. */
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

    /** The location of an entry's value if it has its own frame, or null if it is a small value. */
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

    /** The value of an entry. If it has its own frame, the checksum is verified. */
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
     * Verifies the checksums of the value frames, which reading a block does not do. Checks either the values with a
     * salt, or those without one, which can never be erased.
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

    /** Whether the frame of a value has the value, and not even a part of it is overwritten. */
    private boolean isIntact(int index) {
        try {
            checkValueFrame(index);
            return !ValueFrameFormat.isErased(frame, valueOffsets[index]);
        } catch (CorruptionException e) {
            return false;
        }
    }

    /** Whether the frame of a value is in the erased state. */
    boolean isOverwritten(int index) {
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

    /** The small values, decompressed: in a separate array if they were compressed, otherwise in the frame. */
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

    /** The entries in the form for appending them to another ledger, with newly computed hashes. */
    public List<BlockEntry> entries() throws CorruptionException {
        List<BlockEntry> entries = new ArrayList<>(entryCount());
        for (int i = 0; i < entryCount(); i++) {
            byte[] leafHash = new byte[Hash.LENGTH];
            MerkleTree.leafHash(frame, leafOffsets[i], leafOffsets[i + 1] - leafOffsets[i], leafHash, 0);
            entries.add(new BlockEntry(leafBytes(i), leafHash, value(i)));
        }
        return entries;
    }

    /** Computes the hashes of the entries from {@code from} to {@code to} - 1 from their leaf data, 32 bytes each. */
    public byte[] leafHashes(int from, int to) {
        byte[] hashes = new byte[(to - from) * Hash.LENGTH];
        for (int i = from; i < to; i++) {
            int length = leafOffsets[i + 1] - leafOffsets[i];
            MerkleTree.leafHash(frame, leafOffsets[i], length, hashes, (i - from) * Hash.LENGTH);
        }
        return hashes;
    }

    /**
     * Computes everything that is otherwise computed at first use, so that several threads can then read the block.
     *
     * @return approximate memory use of the block in bytes
     */
    public int settle() throws CorruptionException {
        hash();
        byte[] values = smallValues();
        return frame.length + (values == frame ? 0 : values.length) + 2 * Integer.BYTES * leafOffsets.length;
    }

    /** Recomputes the root of the entries and compares it with the header. */
    public void checkEntriesRoot() throws CorruptionException {
        if (!VectorChecks.rootMatches(this)) {
            checkRoot(leafHashes(0, entryCount()));
        }
    }

    /**
     * As {@link #checkEntriesRoot}, and returns the hashes of all entries.
     *
     * @param vectorised whether they may come from {@link HashBatch#vectorised}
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

    /** Overwrites the hashes. */
    private void checkRoot(byte[] hashes) throws CorruptionException {
        Hash found = MerkleTree.root(hashes, entryCount());
        if (!found.equals(header.entriesRoot())) {
            throw corrupt("entries root mismatch: expected " + header.entriesRoot() + ", found " + found);
        }
    }

    /**
     * Whether a fast check confirms that every value is present and matches its entry. False does not mean corruption.
     */
    public boolean valuesAreConfirmed() {
        return VectorChecks.valuesMatch(this);
    }

    /**
     * Compares every value with the digest in its entry. Erased values are accepted, because this method cannot know
     * whether an entry of {@code _erasures} erased them.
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
     * Like {@link #checkValues()}, but with knowledge of the erasures. Erased values are not checked, because they may
     * be overwritten at the same time. A value in the erased state that no entry erased is damage.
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
     * Compares a value with the digest in its entry.
     *
     * @return whether the value is in the erased state, and so was not compared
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

    /** Creates the exception for an erased value that no entry of {@code _erasures} erased. */
    public CorruptionException erasedWithoutEntry(int index) {
        return corrupt("entry " + index + " (sequence " + (header.firstSequence() + index)
                + "): the value is erased, but no entry of _erasures erased it");
    }

    /** Length of the salt of an entry's value, 0 or 16: a value with a salt can be erased. */
    public int saltLength(int index) {
        return BlockEntry.saltLength(frame, leafOffsets[index]);
    }

    /** The location of a value that is to be erased. */
    ValueLocation erasablePlace(int index) throws CorruptionException {
        ValueLocation place = valuePlace(index);
        if (place == null || place.saltLength() == 0) {
            throw corrupt("entry " + index + " (sequence " + (header.firstSequence() + index)
                    + ") was erased by an entry of _erasures, but it has no salt");
        }
        return place;
    }

    /** Length of the frame of a value, including padding. The value must have its own frame. */
    int valueFrameLength(int index) {
        return valueFrameEnd(index) - valueOffsets[index];
    }

    /** The frame of a salted value after its erasure, which has the same length. */
    byte[] erasedFrame(int index) {
        byte[] erased = new byte[valueFrameLength(index)];
        ValueFrameFormat.encodeErased(
                BlockEntry.valueLength(frame, leafOffsets[index]), saltLength(index), erased, 0, erased.length);
        return erased;
    }

    /**
     * Removes erased values from this copy of the block, even if they are still on the disk, completely or in part.
     *
     * @throws CorruptionException if a value is in the erased state but was not erased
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

    /** Removes all values that can be erased from this copy of the block. */
    public void hideSaltedValues() throws IOException {
        hideErased(sequence -> true);
    }

    /** Creates the exception for damage of this block. */
    public CorruptionException corrupt(String reason) {
        return FrameLayout.corrupt(file, head, reason, null);
    }

    /** Checks that the block belongs to a ledger. */
    void checkLedger(LedgerId expected) throws CorruptionException {
        if (!header.ledgerId().equals(expected)) {
            throw corrupt("the block belongs to another ledger: expected " + expected + ", found " + header.ledgerId());
        }
    }

    /** Checks that the block follows a point: height, sequence, previous hash and time. */
    public void checkFollows(LedgerPoint before) throws CorruptionException {
        follow(before);
    }

    /**
     * Checks that the block follows a point: height, sequence, previous hash and time.
     *
     * @return the point after the block, in the same segment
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

    /** The point after the block, in the same segment. */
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
