package io.blockdb.db.signing;

import io.blockdb.base.LedgerId;
import io.blockdb.db.Options;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.SignedEvidence;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.List;

/**
 * Uses the newest signed checkpoint as evidence of where the ledger ends. Only the anchor in the data directory counts:
 * the second anchor may be newer than a data directory that was restored from a backup.
 *
 * <p>The signature is checked with the available keys before a ledger is called damaged because of it. If the directory
 * contains none of the keys that signed the checkpoint, as in a copy without keys, the checkpoint is believed.
 *
 * <p>Threading: the thread that opens the database.
 */
public final class AnchorEvidence implements SignedEvidence {
    private final FileSystem fileSystem;
    private final DataDirectory directory;
    private final LocalAnchor memory;
    private final KeyFiles files;
    private final List<String> notes;

    /** @param notes receives the reason if the checkpoint was not used */
    public AnchorEvidence(DataDirectory directory, Options options, List<String> notes) {
        this.fileSystem = options.environment().fileSystem();
        this.directory = directory;
        this.memory = LocalAnchor.of(directory, options);
        this.files = KeyFiles.of(directory, options);
        this.notes = notes;
    }

    @Override
    public long beyond(long blocks) throws IOException {
        if (memory.statedSize() <= blocks) {
            return 0;
        }
        Checkpoint signed = AnchorFormat.readUnverified(fileSystem, directory.keys());
        LedgerId ledgerId = Ledger.idOf(fileSystem, directory.ledger());
        if (signed == null
                || ledgerId != null && !ledgerId.equals(signed.origin().ledgerId())) {
            notes.add("keys/ANCHOR cannot be read or belongs to another ledger, and was not used.");
            return 0;
        }
        String problem = CheckpointSignatures.failure(signed, files.verifierKeys(signed.origin()));
        if (problem != null) {
            notes.add("The newest signed checkpoint in keys/ANCHOR was not used as evidence of the ledger's end: "
                    + problem + ".");
            return 0;
        }
        return signed.treeSize();
    }
}
