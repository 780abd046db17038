package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import io.blockdb.segments.FrameIndex.Start;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the frame index files against the frames that a sequential scan of the ledger finds. Every entry in a file
 * must match a real frame, but a file may omit frames or be missing altogether. Each wrong file is reported once, at
 * its first error.
 *
 * <p>Threading: not thread-safe.
 */
public final class FrameIndexAudit {
    private final FileSystem fileSystem;
    private final Path ledger;
    private final List<CorruptionException> findings = new ArrayList<>();

    /** One comparison for each index file of the current segment. A comparison is removed at its first error. */
    private final List<Comparison> comparisons = new ArrayList<>();

    private boolean lastWasRead;
    private @Nullable Comparison lastFileComparison;

    /** Tests whether the frame that was just read has the height and first sequence of an index entry. */
    @FunctionalInterface
    public interface FrameCheck {
        boolean isFrame(Start indexed) throws IOException;
    }

    private static final class Comparison {
        final FrameIndexFile file;
        final FrameIndexFile.Content content;

        /** The position in {@code content.frames()} of the first entry that has not been compared yet. */
        int next;

        Comparison(FrameIndexFile file, FrameIndexFile.Content content) {
            this.file = file;
            this.content = content;
        }

        boolean hasFrameUpTo(long offset) {
            return next < content.frames().size() && content.frames().get(next).offset() <= offset;
        }
    }

    /**
     * Creates an audit of the frame index files that belong to a ledger.
     *
     * @param ledger the directory of the segments
     */
    public FrameIndexAudit(FileSystem fileSystem, Path ledger) {
        this.fileSystem = fileSystem;
        this.ledger = ledger;
    }

    /**
     * Starts comparing a segment with its index files, and checks that those files were made for this segment.
     *
     * @param first the segment's first frame
     * @param from the offset at which the scan starts. Index entries before it are not compared
     */
    public void begin(long segment, long nonce, Start first, long from) throws IOException {
        comparisons.clear();
        if (!lastWasRead) {
            lastWasRead = true;
            lastFileComparison = read(FrameIndexFile.LAST);
        }
        for (Comparison each : new Comparison[] {read(segment), lastFileComparison}) {
            if (each == null || each.content.segment() != segment) {
                continue;
            }
            try {
                each.file.checkOwner(each.content, nonce, first);
                while (each.hasFrameUpTo(from - 1)) {
                    each.next++;
                }
                comparisons.add(each);
            } catch (CorruptionException e) {
                findings.add(e);
            }
        }
    }

    private @Nullable Comparison read(long number) throws IOException {
        FrameIndexFile file = new FrameIndexFile(fileSystem, ledger, number);
        try {
            FrameIndexFile.Content content = file.read(true);
            return content == null ? null : new Comparison(file, content);
        } catch (CorruptionException e) {
            findings.add(e);
            return null;
        }
    }

    /** Compares the scan's next frame, at {@code offset}, with the index entries up to that offset. */
    public void frame(long offset, FrameCheck check) throws IOException {
        for (int i = comparisons.size() - 1; i >= 0; i--) {
            Comparison each = comparisons.get(i);
            if (each.hasFrameUpTo(offset)) {
                Start indexed = each.content.frames().get(each.next);
                if (indexed.offset() == offset && check.isFrame(indexed)) {
                    each.next++;
                } else {
                    findings.add(each.file.wrongFrame(each.content, each.next));
                    comparisons.remove(i);
                }
            }
        }
    }

    /** Ends the current segment at its seal. Any remaining index entry is reported, because no frame follows a seal. */
    public void seal() throws IOException {
        frame(Long.MAX_VALUE, indexed -> false);
    }

    /**
     * Stops comparing the current segment, because it is corrupt. Its index files may still be correct, so they are not
     * reported.
     */
    public void skipSegment() {
        comparisons.clear();
    }

    /** Returns the errors found in index files so far. */
    public List<CorruptionException> findings() {
        return List.copyOf(findings);
    }
}
