package io.blockdb.db.commit;

import io.blockdb.base.LedgerId;
import io.blockdb.base.Position;
import io.blockdb.db.Applied;
import io.blockdb.db.Batch;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Outcome;
import io.blockdb.db.Proposal;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.db.signing.LocalAnchor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a new ledger: generates its id and, unless a signing key is configured, its first signing key. Then commits
 * block 0, which records the feature version and the public key.
 *
 * <p>The private key is written to disk before block 0. So is the file {@code keys/ANCHOR}, which records that nothing
 * was signed yet. A crash in between leaves these files without a ledger, and the next bootstrap renames them. Keys are
 * never deleted, because their ledger may come back, for example from a backup.
 */
public final class LedgerBootstrap {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerBootstrap.class);

    private final FileSystem fileSystem;
    private final Environment environment;
    private final Path keys;
    private final KeyFiles files;
    private final Options options;
    private final BlockAppender appender;
    private final LedgerState state;

    public LedgerBootstrap(DataDirectory directory, Options options, BlockAppender appender) {
        this.environment = options.environment();
        this.fileSystem = environment.fileSystem();
        this.keys = directory.keys();
        this.files = KeyFiles.of(directory, options);
        this.options = options;
        this.appender = appender;
        this.state = appender.state();
    }

    /**
     * Creates the ledger. If that fails, closes the database, because the application has not received the database yet
     * and cannot close it.
     */
    public void runOrClose(Closeable database) throws IOException {
        try {
            run();
        } catch (IOException | RuntimeException | Error e) {
            try {
                database.close();
            } catch (IOException | RuntimeException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    private void run() throws IOException {
        byte[] id = new byte[LedgerId.LENGTH];
        environment.randomness().fill(id);
        LedgerId ledgerId = LedgerId.of(id);
        Origin origin = new Origin(options.ledgerName(), ledgerId);
        SigningKey generatedKey = null;
        VerifierKey verifierKey = configuredKey(origin);
        if (verifierKey == null) {
            generatedKey = KeyFiles.generate(environment.randomness());
            verifierKey = generatedKey.verifierKey(origin);
        }
        Batch batch = new Batch(
                "",
                List.of(
                        new Operation.RaiseLevel(FeatureVersionTable.FIRST, FeatureVersionTable.WRITER),
                        new Operation.AddKey(verifierKey, options.nodeName())),
                List.of(Batch.NO_SALT, Batch.NO_SALT),
                null);
        archiveEarlierKeys();
        if (generatedKey != null) {
            files.write(verifierKey.keyId(), generatedKey);
        }
        LocalAnchor.begin(fileSystem, keys, origin);
        Applied applied =
                appender.apply(new Proposal(Position.NONE, environment.clock().micros(), ledgerId, List.of(batch)));
        if (applied.outcomes().get(0) instanceof Outcome.Refused refused) {
            throw refused.reason();
        }
        state.sync();
        state.publishAll();
    }

    /** Returns the public key of the configured external signer or key file, or null if neither is configured. */
    private @Nullable VerifierKey configuredKey(Origin origin) throws IOException {
        VerifierKey externalKey;
        try {
            externalKey = files.newestOfSigner(origin);
        } catch (CannotSignException e) {
            throw new CannotSignException("a new database needs its first key, but " + e.getMessage(), e);
        }
        SigningKey given = externalKey == null ? files.readGiven() : null;
        return given == null ? externalKey : given.verifierKey(origin);
    }

    /**
     * Appends {@code .unused} to the names of existing key files and of the anchor file. They belong to an interrupted
     * bootstrap, or to a ledger that is no longer in this directory.
     */
    private void archiveEarlierKeys() throws IOException {
        for (String name : fileSystem.list(keys)) {
            if (name.endsWith(".pem") || name.equals(AnchorFormat.FILE_NAME)) {
                LOG.warn(
                        "{} belongs to no ledger in this directory and is kept as {}.unused", keys.resolve(name), name);
                fileSystem.rename(keys.resolve(name), keys.resolve(name + ".unused"));
            }
        }
    }
}
