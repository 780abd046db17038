package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.FOOTER_LENGTH;
import static io.blockdb.sstable.SstableFormat.FRAME_CHECKED_HEAD_LENGTH;
import static io.blockdb.sstable.SstableFormat.FRAME_HEAD_LENGTH;
import static io.blockdb.sstable.SstableFormat.HEADER_LENGTH;

import io.blockdb.db.fixtures.ByteChanges;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Changes bytes of an SSTable and then makes its checksums fit, as a fault in memory before the write would. */
public final class SstableForger {
    /** The parts of a file. The restarts of a compressed page count as its content. */
    public enum Section {
        HEADER,
        FRAME_HEAD,
        DATA_PAGE,
        INDEX_PAGE,
        RESTARTS,
        FILTER,
        DICTIONARY,
        PROPERTIES,
        FOOTER
    }

    private record Range(Section section, int from, int to) {}

    private final byte[] good;
    private final long fileNumber;
    private final List<FrameRef> frames = new ArrayList<>();
    private final List<Range> ranges = new ArrayList<>();

    public SstableForger(byte[] good) {
        this.good = good;
        ByteBuffer in = ByteBuffer.wrap(good);
        this.fileNumber = in.getLong(12);
        int footer = good.length - FOOTER_LENGTH;
        ranges.add(new Range(Section.HEADER, 0, HEADER_LENGTH - Integer.BYTES));
        ranges.add(new Range(Section.FOOTER, footer, good.length - 12));
        for (int at = HEADER_LENGTH, end; at < footer; at = end) {
            int content = at + FRAME_HEAD_LENGTH;
            end = content + in.getInt(at + SstableFormat.STORED_LENGTH_AT);
            frames.add(new FrameRef(at, end - at));
            ranges.add(new Range(Section.FRAME_HEAD, at, at + FRAME_CHECKED_HEAD_LENGTH));
            Section section = switch (good[at]) {
                case SstableFormat.KIND_DATA -> Section.DATA_PAGE;
                case SstableFormat.KIND_INDEX -> Section.INDEX_PAGE;
                case SstableFormat.KIND_FILTER -> Section.FILTER;
                case SstableFormat.KIND_DICTIONARY -> Section.DICTIONARY;
                default -> Section.PROPERTIES;
            };
            boolean isPage = section == Section.DATA_PAGE || section == Section.INDEX_PAGE;
            int contentEnd = end;
            if (isPage && good[at + 1] == SstableFormat.COMPRESSION_NONE) {
                contentEnd -= Integer.BYTES * (1 + in.getInt(end - Integer.BYTES));
                ranges.add(new Range(Section.RESTARTS, contentEnd, end));
            }
            ranges.add(new Range(section, content, contentEnd));
        }
    }

    /** The sections that this file has. */
    public List<Section> sections() {
        return ranges.stream().map(Range::section).distinct().toList();
    }

    /** The stored forms of the file's dictionaries. */
    public List<byte[]> dictionaries() {
        return ranges.stream()
                .filter(range -> range.section == Section.DICTIONARY)
                .map(range -> Arrays.copyOfRange(good, range.from, range.to))
                .toList();
    }

    /** A copy of the file with a random change in a section. */
    public byte[] forge(Section section, Random random) {
        List<Range> choice =
                ranges.stream().filter(range -> range.section == section).toList();
        Range range = choice.get(random.nextInt(choice.size()));
        byte[] forged = good.clone();
        ByteChanges.change(forged, range.from, range.to, random);
        return withChecksums(forged);
    }

    /** Recomputes all checksums of a changed copy, at the positions that they have in the original. */
    public byte[] withChecksums(byte[] changed) {
        ByteBuffer out = ByteBuffer.wrap(changed);
        out.putInt(HEADER_LENGTH - Integer.BYTES, SstableFormat.checksum(changed, 0, HEADER_LENGTH - Integer.BYTES));
        for (FrameRef frame : frames) {
            int at = (int) frame.offset();
            int stored = frame.length() - FRAME_HEAD_LENGTH;
            out.putInt(
                    at + FRAME_CHECKED_HEAD_LENGTH,
                    SstableFormat.frameChecksum(fileNumber, at, changed, at, changed, at + FRAME_HEAD_LENGTH, stored));
        }
        int footer = changed.length - FOOTER_LENGTH;
        out.putInt(changed.length - 12, SstableFormat.checksum(changed, footer, FOOTER_LENGTH - 12));
        return changed;
    }
}
