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
 * Compares the stored frame indexes with the frames that a reader of the ledger finds. Every frame in a file must
 * exist. A file may lack any frame, and may be missing. Each file is reported once, with its first wrong place.
 *
 * <p>Threading: one thread at a time.
 */
public final class FrameIndexAudit {
    private final FileSystem fileSystem;
    private final Path ledger;
    private final List<CorruptionException> findings = new ArrayList<>();

    /** The files of the current segment that have been right so far. */
    private final List<Comparison> comparisons = new ArrayList<>();

    private boolean lastWasRead;
    private @Nullable Comparison ofLast;

    /** Says whether the frame that was just read is the one that a file names. */
    @FunctionalInterface
    public interface FrameCheck {
        boolean isFrame(Start named) throws IOException;
    }

    private static final class Comparison {
        final FrameIndexFile file;
        final FrameIndexFile.Content content;

        /** The position of the first frame that was not compared yet. */
        int next;

        Comparison(FrameIndexFile file, FrameIndexFile.Content content) {
            this.file = file;
            this.content = content;
        }

        boolean hasFrameUpTo(long offset) {
            return next < content.frames().size() && content.frames().get(next).offset() <= offset;
        }
    }

    /** @param ledger the directory of the segments */
    public FrameIndexAudit(FileSystem fileSystem, Path ledger) {
        this.fileSystem = fileSystem;
        this.ledger = ledger;
    }

    /**
     * Begins a segment.
     *
     * @param first its first frame
     * @param from the offset at which the reader starts
     */
    public void begin(long segment, long nonce, Start first, long from) throws IOException {
        comparisons.clear();
        if (!lastWasRead) {
            lastWasRead = true;
            ofLast = read(FrameIndexFile.LAST);
        }
        for (Comparison each : new Comparison[] {read(segment), ofLast}) {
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

    /** Takes the next frame of the segment. */
    public void frame(long offset, FrameCheck check) throws IOException {
        for (int i = comparisons.size() - 1; i >= 0; i--) {
            Comparison each = comparisons.get(i);
            if (each.hasFrameUpTo(offset)) {
                Start named = each.content.frames().get(each.next);
                if (named.offset() == offset && check.isFrame(named)) {
                    each.next++;
                } else {
                    findings.add(each.file.wrongFrame(each.content, each.next));
                    comparisons.remove(i);
                }
            }
        }
    }

    /** Takes the seal of the segment. No frame follows it. */
    public void seal() throws IOException {
        frame(Long.MAX_VALUE, named -> false);
    }

    /** Gives up the rest of a segment that is damaged. Its files may well be right. */
    public void skipSegment() {
        comparisons.clear();
    }

    /** What is wrong with the files that were compared so far. */
    public List<CorruptionException> findings() {
        return List.copyOf(findings);
    }
}
