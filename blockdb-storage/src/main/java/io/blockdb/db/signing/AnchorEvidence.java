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
 * Gives crash recovery a lower bound for the ledger's length: the tree size of the checkpoint in {@code keys/ANCHOR}.
 * Blocks are synced before they are signed, so a shorter ledger is corrupt. The second anchor file, outside the data
 * directory, is ignored, because it may be newer than a data directory that was restored from a backup.
 *
 * <p>Before the checkpoint is used to declare a ledger corrupt, its signature is verified with the keys in the data
 * directory. If none of those keys signed it, as in a copy without private keys, it is trusted unverified.
 *
 * <p>Threading: confined to the thread that opens the database.
 */
public final class AnchorEvidence implements SignedEvidence {
    private final FileSystem fileSystem;
    private final DataDirectory directory;
    private final LocalAnchor anchor;
    private final KeyFiles files;
    private final List<String> notes;

    /**
     * Creates the evidence for the database in a directory.
     *
     * @param notes receives a recovery note with the reason if the checkpoint is ignored
     */
    public AnchorEvidence(DataDirectory directory, Options options, List<String> notes) {
        this.fileSystem = options.environment().fileSystem();
        this.directory = directory;
        this.anchor = LocalAnchor.of(directory, options);
        this.files = KeyFiles.of(directory, options);
        this.notes = notes;
    }

    @Override
    public long beyond(long blocks) throws IOException {
        if (anchor.statedSize() <= blocks) {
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
