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
 * The repair of a damaged segment: its own bytes, with a new header or seal if necessary, and with blocks from a copy,
 * except for erased values. {@link #write} creates the repaired segment in a temporary file, and {@link #install}
 * atomically replaces the damaged one. The caller must save the damaged segment first.
 *
 * <p>Either file may be packed, because it reads as the bytes from which it was made. The repaired file is not packed.
 *
 * <p>Threading: one thread.
 */
public final class SegmentRepairPlan {
    private static final String TEMPORARY = ".repair";

    private final Path file;
    private final @Nullable Path copy;
    private final long number;
    private final boolean there;
    private final List<Patch> patches = new ArrayList<>();
    /** Whether the existing file is another segment, so that none of its data is used. */
    private boolean foreign;
    /**
     * Whether the file is thin or packed, and its layout is damaged. Erasures may then find no place until it is
     * written whole.
     */
    private boolean damagedLayout;

    private SegmentFormat.@Nullable Header header;
    private byte @Nullable [] seal;
    private long sealOffset;
    /** Erased values in blocks of the copy. */
    private final List<SaltedValue> blanked = new ArrayList<>();

    /**
     * A block taken from the copy.
     *
     * @param plan the plan to which it belongs
     * @param before the point before the block
     * @param length length of its frame in bytes
     * @param entries number of its entries
     * @param salted its values that can have been erased since the copy was made
     */
    record Patch(SegmentRepairPlan plan, LedgerPoint before, long length, long entries, List<SaltedValue> salted) {
        void drop() {
            plan.patches.remove(this);
        }
    }

    /**
     * A value with a salt.
     *
     * @param sequence sequence number of its entry
     * @param frameLength length of its frame in bytes
     */
    record SaltedValue(long sequence, ValueLocation place, int frameLength) {}

    private SegmentRepairPlan(Path file, @Nullable Path copy, long number, boolean there) {
        this.file = file;
        this.copy = copy;
        this.number = number;
        this.there = there;
    }

    /** Creates a plan without changes. */
    static SegmentRepairPlan of(FileSystem fileSystem, Path directory, @Nullable Path copyDirectory, long number)
            throws IOException {
        String name = SegmentFormat.fileName(number);
        Path file = directory.resolve(name);
        SegmentRepairPlan plan = new SegmentRepairPlan(
                file, copyDirectory == null ? null : copyDirectory.resolve(name), number, fileSystem.exists(file));
        plan.damagedLayout = plan.there && SegmentFile.hasDamagedLayout(fileSystem, file);
        return plan;
    }

    /** The segment's path relative to the data directory. */
    public String name() {
        return Segment.displayName(number);
    }

    /** The path of the segment, which may not exist. */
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

    /** Whether there is anything to do. */
    boolean changes() {
        return !patches.isEmpty() || (there && !foreign && (header != null || seal != null || damagedLayout));
    }

    /** Descriptions of the changes to the segment, one clause each. */
    public List<String> changeTexts() {
        List<String> texts = new ArrayList<>();
        if (damagedLayout) {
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

    /** Whether the repair replaces an existing segment. */
    public boolean replaces() {
        return there;
    }

    void header(SegmentFormat.Header made) {
        header = made;
    }

    /** Drops the new header, because no valid block was found for it. */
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
            ValueLocation place = block.saltLength(i) > 0 ? block.valuePlace(i) : null;
            if (place != null) {
                salted.add(new SaltedValue(block.header().firstSequence() + i, place, block.valueFrameLength(i)));
            }
        }
        Patch patch = new Patch(this, before, block.frameLength(), block.entryCount(), salted);
        patches.add(patch);
        return patch;
    }

    /** Sets which values of the copy were erased. They are not copied. */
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

    /** Writes and syncs the repaired segment next to the damaged one. */
    public void write(FileSystem fileSystem) throws IOException {
        Path temporary = temporary();
        if (fileSystem.exists(temporary)) {
            fileSystem.delete(temporary);
        }
        try (WritableFile out = fileSystem.create(temporary)) {
            if (there && !foreign) {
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
                ValueLocation place = value.place();
                ValueFrameFormat.encodeErased(place.valueLength(), place.saltLength(), erased, 0, erased.length);
                out.write(place.offset(), erased, 0, erased.length);
            }
            byte[] end = seal;
            if (end != null) {
                out.write(sealOffset, end, 0, end.length);
            }
            out.sync();
        }
    }

    /** Replaces the damaged segment with the repaired one. */
    public void install(FileSystem fileSystem) throws IOException {
        Path directory = Objects.requireNonNull(file.getParent());
        // They were made from the file that is replaced.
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
