package io.blockdb.db.signing;

import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.AnchorSlots;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes and syncs one local anchor file, which stores the newest signed checkpoint. The first checkpoint is written as
 * a plain signed note, because a one-shot command signs no more. The second converts the file to the two-slot format of
 * {@link AnchorSlots}, and each later one overwrites the older slot in place, which takes one fsync instead of two.
 *
 * <p>Threading: thread-safe.
 */
final class AnchorWriter {
    private static final int NO_SLOT = -1;

    private final FileSystem fileSystem;
    private final Path file;

    /**
     * The slot to overwrite next: 0 or 1. {@link #NO_SLOT} if the whole file must be replaced, because this object has
     * not written slots to it, or because a failed write has left its content unknown.
     */
    private int olderSlot = NO_SLOT;

    /**
     * The last note that {@link #recordNew} wrote; null if there is none, or if another method has replaced the file
     * since.
     */
    private byte @Nullable [] lastNote;

    AnchorWriter(FileSystem fileSystem, Path file) {
        this.fileSystem = fileSystem;
        this.file = file;
    }

    /**
     * Durably writes a checkpoint that was just signed. Its tree must be larger than that of every checkpoint written
     * before.
     */
    synchronized void recordNew(byte[] note) throws IOException {
        int slot = olderSlot;
        olderSlot = NO_SLOT;
        if (lastNote == null || note.length > AnchorSlots.NOTE_MAX) {
            write(note, false);
        } else if (slot != NO_SLOT && overwrite(slot, note)) {
            olderSlot = 1 - slot;
        } else {
            write(AnchorSlots.encode(note, AnchorSlots.LENGTH), false);
            olderSlot = 0;
        }
        lastNote = note;
    }

    /**
     * Overwrites one slot with the note, and syncs it. The file is reopened for each call, to notice external changes.
     * Returns false, without writing, if the file is missing, write-protected or of the wrong length.
     */
    private boolean overwrite(int slot, byte[] note) throws IOException {
        try (WritableFile out = fileSystem.openForWriting(file)) {
            if (out.size() != AnchorSlots.LENGTH) {
                return false;
            }
            byte[] pages = AnchorSlots.encode(note, AnchorSlots.SLOT_LENGTH);
            out.write((long) slot * pages.length, pages, 0, pages.length);
            out.sync();
            return true;
        } catch (NoSuchFileException | AccessDeniedException e) {
            return false;
        }
    }

    /**
     * Replaces the file with a plain note, unless it has exactly these bytes already. A file with slots is replaced
     * even if it contains the note, because after a crash the note may be unsynced or in only one page.
     */
    synchronized void recordPlain(byte[] note) throws IOException {
        boolean sameNote;
        try {
            byte[] found = AnchorFormat.read(fileSystem, file);
            if (Arrays.equals(found, note)) {
                return;
            }
            sameNote = Arrays.equals(AnchorFormat.note(found), note);
        } catch (NoSuchFileException | MalformedException e) {
            sameNote = false;
        }
        resetState();
        write(note, sameNote);
    }

    /** Atomically replaces the file's content with arbitrary bytes. */
    synchronized void replace(byte[] bytes) throws IOException {
        resetState();
        write(bytes, false);
    }

    /** Returns whether the file is in the two-slot format, judging only by its length. */
    boolean hasSlots() throws IOException {
        return fileSystem.exists(file) && fileSystem.size(file) == AnchorSlots.LENGTH;
    }

    /**
     * Converts the file back to a plain note if this object has written slots to it. Slots from an earlier process are
     * left alone.
     */
    synchronized void leavePlain() throws IOException {
        byte[] note = lastNote;
        if (note != null && hasSlots()) {
            recordPlain(note);
        }
    }

    private void resetState() {
        olderSlot = NO_SLOT;
        lastNote = null;
    }

    /**
     * Atomically replaces the file, and syncs it.
     *
     * @param keepTime whether to preserve the modification time, which is shown to users as the time of the last
     *     signature
     */
    private void write(byte[] bytes, boolean keepTime) throws IOException {
        String name = String.valueOf(file.getFileName());
        Path directory = file.getParent() != null
                ? file.getParent()
                : Objects.requireNonNull(file.toAbsolutePath().getParent());
        AtomicFileWriter.write(
                fileSystem, directory, name, name + AnchorFormat.TEMPORARY_ENDING, bytes, bytes.length, keepTime);
    }
}
