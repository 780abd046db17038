package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Repairs the last segment after a {@link TailScan}: copies a torn tail to quarantine, truncates it, and rewrites all
 * frames that are not known to be synced. Each method syncs its changes before it returns. The steps are idempotent, so
 * after a crash the next recovery repeats them.
 */
final class TailRepair {
    private static final int CHUNK = 1 << 20;

    private final FileSystem fileSystem;
    private final Path directory;
    private final Path quarantine;
    private final List<String> notes;

    /**
     * Creates a repairer for the segments in {@code directory}, which saves removed data in {@code quarantine}.
     *
     * @param notes receives a message of one sentence for each action
     */
    TailRepair(FileSystem fileSystem, Path directory, Path quarantine, List<String> notes) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.quarantine = quarantine;
        this.notes = notes;
    }

    /**
     * Makes the valid blocks of the last segment durable: quarantines and truncates a torn tail, rewrites the frames
     * that may be unsynced and any seal, and syncs the file. The ledger must have at least one block.
     */
    void settle(Segment segment, TailScan.Result scan) throws IOException {
        long end = scan.end().place().offset();
        long rewriteFrom = end;
        int rewritten = 0;
        for (TailScan.Frame frame : scan.frames()) {
            if (frame.height() >= scan.durableBlocks()) {
                rewriteFrom = Math.min(rewriteFrom, frame.offset());
                rewritten++;
            }
        }
        boolean sealed = scan.sealOffset() >= 0;
        // A thin or compressed file was already sealed and synced. It can be the last segment only if its empty
        // successor was lost.
        if (segment.file().isRewritten()) {
            if (!sealed || scan.torn() != null) {
                throw new CorruptionException(
                        segment.name(), end, 0, "a thin or packed segment must end with its seal");
            }
            return;
        }
        boolean headerUnknown = scan.durableBlocks() <= segment.header().firstHeight();
        if (scan.torn() == null && rewritten == 0 && !sealed && !headerUnknown) {
            return;
        }
        if (scan.torn() != null) {
            quarantine(segment.path(), end);
        }
        try (SegmentWriter writer = SegmentWriter.open(fileSystem, segment.path(), segment.header(), end)) {
            if (scan.torn() != null) {
                writer.cut(end);
            }
            long rewriteEnd = sealed ? end + SegmentFormat.SEAL_LENGTH : end;
            rewrite(segment, writer, rewriteFrom, rewriteEnd);
            if (sealed && segment.size() > rewriteEnd) {
                writer.cut(rewriteEnd);
            }
            writer.writeHeader(directory);
        }
        if (rewritten > 0) {
            notes.add("The last " + (rewritten == 1 ? "block was" : rewritten + " blocks were")
                    + " stored again, unchanged, because an earlier sync may have failed.");
        }
    }

    private static void rewrite(Segment segment, SegmentWriter writer, long from, long end) throws IOException {
        byte[] bytes = new byte[(int) Math.min(CHUNK, end - from)];
        for (long at = from; at < end; ) {
            int length = (int) Math.min(bytes.length, end - at);
            int read = segment.read(at, bytes, 0, length);
            if (read != length) {
                throw new CorruptionException(segment.name(), at, length, "only " + read + " bytes can be read");
            }
            writer.rewrite(at, bytes, length);
            at += length;
        }
    }

    /**
     * Deletes a segment that has no valid block. If {@code keep} is set, first copies its content to the quarantine
     * directory.
     */
    void remove(Path segment, boolean keep) throws IOException {
        if (keep) {
            quarantine(segment, 0);
        }
        fileSystem.delete(segment);
        fileSystem.syncDirectory(directory);
    }

    /**
     * Copies a file from {@code offset} to its last non-zero byte into the quarantine directory, and syncs the copy.
     */
    private void quarantine(Path path, long offset) throws IOException {
        try (ReadableFile source = fileSystem.openForReading(path)) {
            byte[] bytes = new byte[CHUNK];
            long end = offset;
            long at = offset;
            for (int length; (length = source.read(at, bytes, 0, bytes.length)) > 0; at += length) {
                int used = length;
                while (used > 0 && bytes[used - 1] == 0) {
                    used--;
                }
                end = used > 0 ? at + used : end;
            }
            if (end == offset) {
                return;
            }
            fileSystem.createDirectories(quarantine);
            Path copy = freeName(path.getFileName() + "-from-" + offset);
            try (WritableFile target = fileSystem.create(copy)) {
                for (at = offset; at < end; ) {
                    int length = source.read(at, bytes, 0, (int) Math.min(bytes.length, end - at));
                    if (length <= 0) {
                        throw new IOException(
                                path + ": ended at " + at + " while it was being copied, expected " + end);
                    }
                    target.write(at - offset, bytes, 0, length);
                    at += length;
                }
                target.sync();
            }
            syncNames();
            notes.add("The removed data was saved as quarantine/" + copy.getFileName() + ".");
        }
    }

    private Path freeName(String base) throws IOException {
        Path copy = quarantine.resolve(base);
        for (int n = 2; fileSystem.exists(copy); n++) {
            copy = quarantine.resolve(base + "-" + n);
        }
        return copy;
    }

    private void syncNames() throws IOException {
        fileSystem.syncDirectory(quarantine);
        Path parent = quarantine.getParent();
        if (parent != null) {
            fileSystem.syncDirectory(parent);
        }
    }
}
