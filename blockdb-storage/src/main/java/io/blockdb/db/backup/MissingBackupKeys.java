package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import java.io.IOException;
import java.util.List;

/**
 * The keys that an encrypted backup needs and its key file lacks. A file that was saved before {@code backup new-key
 * --replace} still opens the beginning of the backup.
 *
 * <p>Threading: one thread.
 */
public record MissingBackupKeys(BucketObjects objects) {
    /** The ids of the missing keys that reads have met so far. */
    public List<String> ids() {
        return objects.cipher().unopened().values().stream().distinct().sorted().toList();
    }

    /** The objects that need them. */
    public List<CorruptionException> unopened() {
        return objects.cipher().unopened().entrySet().stream()
                .map(object -> BucketCipher.unopened(object.getKey(), object.getValue()))
                .toList();
    }

    /** Whether an object counts as damaged only because its key is missing. */
    public boolean explain(CorruptionException damage) {
        return objects.cipher().unopened().containsKey(damage.file());
    }

    /** Whether a key is missing, but the others open the first blocks. Without these, nothing can be restored. */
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

    /** From now on an object counts as damaged if its key is missing. Only for a reader. */
    public void skip() {
        objects.cipher().skipUnopened();
    }

    /** Adds the way out to a refusal, if a missing key has caused it and a part can be restored. */
    public BackupRefusedException advise(BackupRefusedException refusal) throws IOException {
        return leaveBeginning()
                ? new BackupRefusedException(
                        refusal.getMessage() + ". If the newer key file is lost, 'restore --salvage' takes what this"
                                + " one opens",
                        refusal)
                : refusal;
    }
}
