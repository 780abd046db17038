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
 * Writes one anchor file, and syncs it. The first signature gets a plain note, because a single command signs no more.
 * The second creates {@link AnchorSlots}, and each later one overwrites a slot.
 *
 * <p>Threading: any thread.
 */
final class AnchorWriter {
    private static final int NO_SLOT = -1;

    private final FileSystem fileSystem;
    private final Path file;

    /** The slot to overwrite next. There is none after a failure, which leaves the content of the disk unknown. */
    private int olderSlot = NO_SLOT;

    /** The last note of {@link #recordNew}; null if the file was replaced since. */
    private byte @Nullable [] signed;

    AnchorWriter(FileSystem fileSystem, Path file) {
        this.fileSystem = fileSystem;
        this.file = file;
    }

    /** Records a note that was just signed. Its tree is larger than all that were recorded. */
    synchronized void recordNew(byte[] note) throws IOException {
        int slot = olderSlot;
        olderSlot = NO_SLOT;
        if (signed == null || note.length > AnchorSlots.NOTE_MAX) {
            write(note, false);
        } else if (slot != NO_SLOT && overwrite(slot, note)) {
            olderSlot = 1 - slot;
        } else {
            write(AnchorSlots.encode(note, AnchorSlots.LENGTH), false);
            olderSlot = 0;
        }
        signed = note;
    }

    /** Opens the file by its name each time. Returns false if somebody has removed, replaced or protected it. */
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

    /** Makes the file this plain note, unless it is. Slots that a crash has left may hold it only once, or unsynced. */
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
        forget();
        write(note, sameNote);
    }

    /** Gives the file any content. */
    synchronized void replace(byte[] bytes) throws IOException {
        forget();
        write(bytes, false);
    }

    /** Whether the file has the length of {@link AnchorSlots}. */
    boolean hasSlots() throws IOException {
        return fileSystem.exists(file) && fileSystem.size(file) == AnchorSlots.LENGTH;
    }

    /** Replaces the slots that this object has written by a plain note. */
    synchronized void leavePlain() throws IOException {
        byte[] note = signed;
        if (note != null && hasSlots()) {
            recordPlain(note);
        }
    }

    private void forget() {
        olderSlot = NO_SLOT;
        signed = null;
    }

    /** @param keepTime whether the file keeps its time, which users see as that of the last signature */
    private void write(byte[] bytes, boolean keepTime) throws IOException {
        String name = String.valueOf(file.getFileName());
        Path directory = file.getParent() != null
                ? file.getParent()
                : Objects.requireNonNull(file.toAbsolutePath().getParent());
        AtomicFileWriter.write(
                fileSystem, directory, name, name + AnchorFormat.TEMPORARY_ENDING, bytes, bytes.length, keepTime);
    }
}
