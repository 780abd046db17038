package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SavedText;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores the trusted checkpoint in a file, which is replaced atomically: write a temporary file, fsync it, rename it,
 * and fsync the directory. A lock file makes the compare-and-swap atomic across processes. File locks belong to the
 * whole process, so a monitor does the same across threads.
 */
final class FileCheckpointStore implements CheckpointStore {
    /**
     * The monitor that serialises {@link #replace} within this process, where a second file lock would fail instead of
     * blocking.
     */
    private static final Object WITHIN_THIS_PROCESS = new Object();

    /** The maximum size of the file, in bytes. A checkpoint with 64 signatures takes about 10 KB. */
    private static final long LENGTH_MAX = 1 << 20;

    private final Path file;

    FileCheckpointStore(Path file) {
        this.file = file.toAbsolutePath();
    }

    @Override
    public @Nullable Checkpoint load() throws IOException {
        byte[] note;
        try {
            if (Files.size(file) > LENGTH_MAX) {
                throw new IOException(file + " is too long to hold a checkpoint");
            }
            note = Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            return null;
        }
        try {
            return SavedText.checkpoint(SavedText.decode(note));
        } catch (MalformedException e) {
            throw new IOException(
                    file + " should hold the newest trusted checkpoint, but " + e.getMessage()
                            + "; restore a copy, or delete the file to accept the next checkpoint without comparison",
                    e);
        }
    }

    @Override
    public boolean replace(@Nullable Checkpoint expected, Checkpoint next) throws IOException {
        synchronized (WITHIN_THIS_PROCESS) {
            try (FileChannel channel =
                            FileChannel.open(beside(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                    FileLock lock = channel.lock()) {
                assert lock.isValid();
                if (!Objects.equals(load(), expected)) {
                    return false;
                }
                write(next);
                return true;
            }
        }
    }

    @Override
    public CheckpointStore ofLedger(LedgerId ledger) {
        return new FileCheckpointStore(beside("." + ledger));
    }

    private void write(Checkpoint next) throws IOException {
        AtomicOutputFile.writeDurably(file, next.note().getBytes(StandardCharsets.UTF_8));
    }

    private Path beside(String ending) {
        return file.resolveSibling(file.getFileName() + ending);
    }

    @Override
    public String toString() {
        return file.toString();
    }
}
