package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.RandomAccessBytes;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import io.blockdb.segments.FrameIndexFile;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.SegmentReplacement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The planned repair of one corrupt segment. The repaired segment keeps the original bytes, but gets a new header or
 * seal, or blocks from a backup copy, where necessary. Values in those blocks that have been erased since the backup
 * are blanked. {@link #write} creates the repaired segment in a temporary file, and {@link #install} atomically
 * replaces the corrupt file. The caller must save the corrupt file first.
 *
 * <p>The segment and its copy may each be compressed, because a compressed file reads as its original bytes. The
 * repaired file is not compressed.
 *
 * <p>Threading: not thread-safe.
 */
public final class SegmentRepairPlan {
    private static final String TEMPORARY = ".repair";

    private final Path file;
    private final @Nullable Path copy;
    private final long number;
    private final boolean exists;
    private final List<Patch> patches = new ArrayList<>();
    /** Whether the existing file has the valid header of a different segment, so that none of its data is used. */
    private boolean foreign;
    /**
     * Whether the file is thin or compressed, and the metadata that maps segment offsets to file positions is corrupt.
     * Erasures may then be unable to locate values until the file is rewritten as a plain segment.
     */
    private boolean corruptLayout;

    private SegmentFormat.@Nullable Header header;
    private byte @Nullable [] seal;
    private long sealOffset;
    /**
     * The values in the copy's blocks that have since been erased. {@link #write} overwrites them in the repaired file.
     */
    private final List<SaltedValue> blanked = new ArrayList<>();

    /**
     * A block that the repair takes from the backup copy.
     *
     * @param plan the plan to which the patch belongs
     * @param before the point before the block
     * @param length the length of the block's frame in bytes
     * @param entries the number of the block's entries
     * @param salted the block's salted values, which may have been erased since the copy was made
     */
    record Patch(SegmentRepairPlan plan, LedgerPoint before, long length, long entries, List<SaltedValue> salted) {
        void drop() {
            plan.patches.remove(this);
        }
    }

    /**
     * A salted, and therefore erasable, value in a block from the backup copy.
     *
     * @param sequence the sequence number of the value's entry
     * @param frameLength the length of the value's frame in bytes
     */
    record SaltedValue(long sequence, ValueLocation place, int frameLength) {}

    private SegmentRepairPlan(Path file, @Nullable Path copy, long number, boolean exists) {
        this.file = file;
        this.copy = copy;
        this.number = number;
        this.exists = exists;
    }

    /**
     * Creates a plan for segment {@code number} that has no patches yet, and checks whether the existing file's layout
     * metadata is corrupt.
     */
    static SegmentRepairPlan of(FileSystem fileSystem, Path directory, @Nullable Path copyDirectory, long number)
            throws IOException {
        String name = SegmentFormat.fileName(number);
        Path file = directory.resolve(name);
        SegmentRepairPlan plan = new SegmentRepairPlan(
                file, copyDirectory == null ? null : copyDirectory.resolve(name), number, fileSystem.exists(file));
        plan.corruptLayout = plan.exists && SegmentFile.hasDamagedLayout(fileSystem, file);
        return plan;
    }

    /** Returns the segment's path relative to the data directory. */
    public String name() {
        return Segment.displayName(number);
    }

    /** Returns the path of the segment to be repaired. The file may be missing. */
    public Path file() {
        return file;
    }

    @Nullable
    Path copy() {
        return copy;
    }

    long number() {
        return number;
    }

    /** Returns whether the plan changes the segment, so that it must be written and installed. */
    boolean changes() {
        return !patches.isEmpty() || (exists && !foreign && (header != null || seal != null || corruptLayout));
    }

    /** Describes the planned changes for the operator, in one clause each, such as "its header rewritten". */
    public List<String> changeTexts() {
        List<String> texts = new ArrayList<>();
        if (corruptLayout) {
            texts.add("its thin or packed file written whole");
        }
        if (header != null) {
            texts.add("its header rewritten");
        }
        if (!patches.isEmpty()) {
            long first = patches.get(0).before().blocks();
            long last = patches.get(patches.size() - 1).before().blocks();
            long entries = patches.stream().mapToLong(Patch::entries).sum();
            texts.add("%s of block%s taken from %s (%s)"
                    .formatted(
                            patches.size() == 1 ? "the frame" : "the frames",
                            first == last ? " " + first : "s " + first + " to " + last,
                            copy,
                            entries == 1 ? "1 entry" : entries + " entries"));
        }
        if (seal != null) {
            texts.add("its seal rewritten");
        }
        return texts;
    }

    /** Returns true if the repair replaces an existing file, and false if it recreates a missing segment. */
    public boolean replaces() {
        return exists;
    }

    void header(SegmentFormat.Header newHeader) {
        header = newHeader;
    }

    /** Cancels the planned header rewrite, because no valid block was found with that header. */
    void dropHeader() {
        header = null;
    }

    void foreign() {
        foreign = true;
    }

    boolean isForeign() {
        return foreign;
    }

    Patch patch(LedgerBlock block, LedgerPoint before) {
        List<SaltedValue> salted = new ArrayList<>(0);
        for (int i = 0; i < block.entryCount(); i++) {
            ValueLocation location = block.saltLength(i) > 0 ? block.valuePlace(i) : null;
            if (location != null) {
                salted.add(new SaltedValue(block.header().firstSequence() + i, location, block.valueFrameLength(i)));
            }
        }
        Patch patch = new Patch(this, before, block.frameLength(), block.entryCount(), salted);
        patches.add(patch);
        return patch;
    }

    /**
     * Selects the values in the copy's blocks that must be blanked in the repaired segment.
     *
     * @param erased tests whether the value with a sequence number has been erased
     */
    void blank(LongPredicate erased) {
        for (Patch patch : patches) {
            patch.salted().removeIf(value -> !erased.test(value.sequence()));
            blanked.addAll(patch.salted());
        }
    }

    void seal(SegmentFormat.Header of, LedgerPoint end) {
        sealOffset = end.place().offset();
        seal = SegmentFormat.encode(of.sealAt(end), of.nonce(), sealOffset);
    }

    /** Writes the repaired segment to a temporary file next to the corrupt one, and syncs it. */
    public void write(FileSystem fileSystem) throws IOException {
        Path temporary = temporary();
        if (fileSystem.exists(temporary)) {
            fileSystem.delete(temporary);
        }
        try (WritableFile out = fileSystem.create(temporary)) {
            if (exists && !foreign) {
                SegmentReplacement.keepAccess(fileSystem, file, temporary);
                copyRange(
                        fileSystem,
                        file,
                        0,
                        seal == null ? SegmentFile.sizeOf(fileSystem, file) : sealOffset,
                        out,
                        false);
            }
            SegmentFormat.Header begin = header;
            if (begin != null) {
                byte[] bytes = SegmentFormat.encode(begin);
                out.write(0, bytes, 0, bytes.length);
            }
            for (Patch patch : patches) {
                long offset = patch.before().place().offset();
                copyRange(fileSystem, Objects.requireNonNull(copy), offset, offset + patch.length(), out, true);
            }
            for (SaltedValue value : blanked) {
                byte[] erased = new byte[value.frameLength()];
                ValueLocation location = value.place();
                ValueFrameFormat.encodeErased(location.valueLength(), location.saltLength(), erased, 0, erased.length);
                out.write(location.offset(), erased, 0, erased.length);
            }
            byte[] end = seal;
            if (end != null) {
                out.write(sealOffset, end, 0, end.length);
            }
            out.sync();
        }
    }

    /**
     * Atomically replaces the corrupt segment with the file that {@link #write} has created, and syncs the directory.
     */
    public void install(FileSystem fileSystem) throws IOException {
        Path directory = Objects.requireNonNull(file.getParent());
        // These frame indexes were built from the corrupt file, so they may be wrong.
        new FrameIndexFile(fileSystem, directory, number).delete();
        new FrameIndexFile(fileSystem, directory, FrameIndexFile.LAST).delete();
        fileSystem.rename(temporary(), file);
        fileSystem.syncDirectory(directory);
    }

    private Path temporary() {
        return file.resolveSibling(file.getFileName() + TEMPORARY);
    }

    private static void copyRange(
            FileSystem fileSystem, Path from, long start, long end, WritableFile out, boolean whole)
            throws IOException {
        try (ReadableFile in = SegmentFile.open(fileSystem, from)) {
            long copied = RandomAccessBytes.copy(in::read, start, end, out, length -> {});
            if (whole && copied < end) {
                throw new CorruptionException(
                        from.toString(), copied, 0, "the file ends here, expected " + end + " bytes");
            }
        }
    }
}
