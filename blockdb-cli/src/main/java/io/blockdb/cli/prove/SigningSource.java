package io.blockdb.cli.prove;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.service.EntryKey;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Provides checkpoints and receipts, and opens the database for writing only if a new checkpoint must be signed.
 *
 * <p>Threading: not thread-safe.
 */
public final class SigningSource {
    private final DatabaseProvider source;
    private final ErrorOutput messages;

    public SigningSource(DatabaseProvider source, ErrorOutput messages) {
        this.source = source;
        this.messages = messages;
    }

    /** Looks up the entry for which a receipt is requested. */
    @FunctionalInterface
    public interface Finder {
        /** Returns the entry's sequence and key, or null if there is no such entry. */
        @Nullable
        EntryKey entry(Database db) throws IOException;
    }

    /**
     * The result of a read-only attempt to get a receipt. The entry is null if it does not exist, and the receipt is
     * also null if no signed checkpoint covers the entry yet.
     */
    private record ReceiptLookup(
            @Nullable EntryKey entry, @Nullable Receipt receipt) {}

    /**
     * Returns the receipt of an entry, or null if there is no such entry. Signs a new checkpoint if none covers the
     * entry.
     *
     * @throws CannotSignException if that checkpoint cannot be signed
     */
    @Nullable
    public Receipt receipt(Finder finder) throws IOException {
        ReceiptLookup lookup = source.reading(db -> {
            EntryKey entry = finder.entry(db);
            return new ReceiptLookup(entry, entry == null ? null : db.coveredReceipt(entry));
        });
        EntryKey entry = lookup.entry();
        if (entry == null || lookup.receipt() != null) {
            return lookup.receipt();
        }
        try {
            return source.signing(db -> db.proofs().receipt(entry));
        } catch (DatabaseInUseException e) {
            throw new IOException(
                    "no signed checkpoint covers the entry yet, and none can be signed now, because " + e.getMessage()
                            + ". A server or session signs one every minute and on shutdown: try again then",
                    e);
        } catch (FileSystemException e) {
            if (!unwritable(e)) {
                throw e;
            }
            throw new IOException(
                    "no signed checkpoint covers the entry, and none can be signed because the directory cannot be"
                            + " written to: run 'checkpoint' where it can be written, or use a copy that was made"
                            + " after that",
                    e);
        }
    }

    /**
     * Returns a checkpoint that covers every block, and signs one if necessary. If the directory is read-only or in
     * use, prints a note and returns the newest existing checkpoint instead.
     */
    public Checkpoint checkpoint() throws IOException {
        Optional<Checkpoint> newest = source.reading(SigningSource::covering);
        if (newest.isPresent()) {
            return newest.get();
        }
        try {
            return source.signing(db -> db.proofs().checkpoint());
        } catch (DatabaseInUseException e) {
            Optional<Checkpoint> signed =
                    source.reading(db -> Optional.ofNullable(db.proofs().newestCheckpoint()));
            if (signed.isEmpty()) {
                throw e;
            }
            messages.note("this is the newest checkpoint, and no new one was signed: " + e.getMessage());
            return signed.get();
        } catch (FileSystemException e) {
            if (!unwritable(e)) {
                throw e;
            }
            messages.note(
                    "the directory cannot be written to, so no new checkpoint was signed: this is the newest" + " one");
            return source.reading(db -> db.proofs().checkpoint());
        }
    }

    /**
     * Returns the newest signed checkpoint if it covers at least {@code size} blocks, and otherwise the result of
     * {@link #checkpoint()}.
     */
    public Checkpoint checkpoint(long size) throws IOException {
        Optional<Checkpoint> newest =
                source.reading(db -> Optional.ofNullable(db.proofs().newestCheckpoint()));
        return newest.isPresent() && newest.get().treeSize() >= size ? newest.get() : checkpoint();
    }

    /** Returns the newest signed checkpoint if it covers every block, and otherwise empty. */
    private static Optional<Checkpoint> covering(Database db) throws IOException {
        Checkpoint signed = db.proofs().newestCheckpoint();
        return signed != null && signed.treeSize() > db.height() ? Optional.of(signed) : Optional.empty();
    }

    /** Returns whether a failure was caused by missing write permission or a read-only file system. */
    public static boolean unwritable(FileSystemException e) {
        return e instanceof AccessDeniedException
                || String.valueOf(e.getReason()).contains("Read-only file system");
    }
}
