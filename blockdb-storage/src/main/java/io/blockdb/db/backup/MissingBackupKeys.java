package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import java.io.IOException;
import java.util.List;

/**
 * Reports the encryption keys that a continuous backup needs but the key file lacks. A key file saved before
 * {@code backup new-key --replace} still decrypts the older part of the backup.
 *
 * <p>Not thread-safe.
 */
public record MissingBackupKeys(BucketObjects objects) {
    /** Returns the ids of the missing keys that reads have needed so far. */
    public List<String> ids() {
        return objects.cipher().unopened().values().stream().distinct().sorted().toList();
    }

    /** Returns an exception for each object that could not be decrypted because its key is missing. */
    public List<CorruptionException> unopened() {
        return objects.cipher().unopened().entrySet().stream()
                .map(object -> BucketCipher.unopened(object.getKey(), object.getValue()))
                .toList();
    }

    /** Returns whether an object was reported as corrupt only because its key is missing. */
    public boolean explain(CorruptionException corruption) {
        return objects.cipher().unopened().containsKey(corruption.file());
    }

    /**
     * Returns whether a key is missing, but the available keys decrypt the backup's first blocks. Without those blocks,
     * nothing can be restored.
     */
    public boolean leaveBeginning() throws IOException {
        if (ids().isEmpty()) {
            return false;
        }
        PackCatalog catalog = new PackCatalog(objects);
        for (PackRange pack : catalog.having(0)) {
            if (opens(() -> catalog.read(pack.blocks(), reader -> reader.header(pack)))) {
                return true;
            }
        }
        return opens(() -> objects.step(0, LENGTH_MAX));
    }

    private static boolean opens(BucketObjects.Request<?> read) throws IOException {
        try {
            read.send();
            return true;
        } catch (BackupRefusedException | CorruptionException e) {
            return false;
        }
    }

    /**
     * From now on, treats an object whose key is missing as corrupt, so that a salvage continues. A writer must not
     * call this, because it would replace such objects.
     */
    public void skip() {
        objects.cipher().skipUnopened();
    }

    /**
     * Returns {@code rejection} with the advice to salvage, if a key is missing but the older part of the backup can be
     * restored. Otherwise returns it unchanged.
     */
    public BackupRefusedException advise(BackupRefusedException rejection) throws IOException {
        return leaveBeginning()
                ? new BackupRefusedException(
                        rejection.getMessage() + ". If the newer key file is lost, 'restore --salvage' takes what this"
                                + " one opens",
                        rejection)
                : rejection;
    }
}
