package io.blockdb.db.signing;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.DutyStatus.State;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.Replication;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.Lag;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.EntryCount;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point to signing in an open database. It signs checkpoints on request, periodically and on close, creates
 * receipts, and rotates keys.
 *
 * <p>Threading: thread-safe.
 */
public final class SigningService {
    private static final Logger LOG = LoggerFactory.getLogger(SigningService.class);

    /**
     * The largest backlog of read-back verification, in bytes, with which closing the database still signs a
     * checkpoint. Verifying this much takes a few tenths of a second.
     */
    static final long CLOSE_BYTES_MAX = 64 << 20;

    /**
     * The backlog of read-back verification, in bytes, above which a receipt request fails with
     * {@link CheckpointPendingException} instead of waiting. The limit applies only with periodic signing, and only if
     * the backlog would take more than a few seconds.
     */
    public static final long WAIT_BYTES_MAX = 64 << 20;

    private final OpenLedger open;
    private final Options options;
    /**
     * The replication that approves each tree before it is signed. Null if the database is written only through its
     * engine, in which case it signs nothing.
     */
    private final @Nullable Replication replication;

    private final Checkpointer checkpointer;
    private final EntryHashFile entryHashes;
    private final ReceiptFactory receipts;
    private final KeyRotator rotator;
    private final Duty duty;
    private final BackgroundReadBack readBack;

    /** Whether the background task signs a checkpoint at a fixed interval. */
    private final boolean periodic;

    public SigningService(
            DataDirectory directory,
            Options options,
            OpenLedger open,
            BlockSummaries summaries,
            CompromisedKeys compromisedKeys,
            SystemTableWriter writes,
            @Nullable Replication replication,
            Duties duties) {
        this.open = open;
        this.options = options;
        this.replication = replication;
        this.entryHashes =
                new EntryHashFile(directory.index(), options, open.index()::unflushedBytes, EntryHashFile.CAPACITY);
        this.receipts = new ReceiptFactory(open, summaries, entryHashes);
        this.checkpointer = new Checkpointer(open, compromisedKeys, options, directory, replication, receipts.blocks);
        this.rotator = new KeyRotator(open, writes, checkpointer, receipts, options, this::requireReplication);
        this.periodic = replication != null && !options.readOnly() && options.checkpointIntervalMillis() > 0;
        this.duty = duties.add(new Duty("signing", "signing checkpoints", this::signNewBlocks)
                .every(Duration.ofMillis(options.checkpointIntervalMillis()))
                .retryAfter(Duration.ofSeconds(1), Duration.ofSeconds(10))
                .overdueAfter(Duration.ofHours(1))
                .behind("blocks", this::unsignedBlocks)
                .check(State.FAILING, this::keyProblem));
        KeyFiles files = checkpointer.files();
        for (ExternalSigner signer : files.signers()) {
            // When the signer recovers, sign the backlog at once instead of waiting for the next interval.
            duties.add(signer.watch(signer.equals(files.signer()) ? "signer" : "previous_signer", duty::wake));
        }
        this.readBack = new BackgroundReadBack(open, checkpointer, options.segmentSize(), duties);
        if (periodic) {
            duty.start();
            readBack.start();
        }
    }

    /**
     * Returns the backpressure on writers that the lag of read-back verification calls for, from 0 (none) to below 1.
     */
    public double pressure() {
        return Lag.pressure(readBack.lag().seconds());
    }

    private StepResult signNewBlocks() throws IOException {
        if (open.isCopying() || checkpointer.isJoining()) {
            return StepResult.STANDBY;
        }
        checkpointer.checkpointUnless(() -> {
            duty.progress();
            return duty.isCancelled() || open.isCopying();
        });
        return StepResult.DONE;
    }

    private long unsignedBlocks() throws IOException {
        long signed = newestSize();
        LedgerPoint head = open.ledger().head();
        return head == null ? 0 : Math.max(0, head.blocks() - signed);
    }

    /**
     * Returns a checkpoint that covers all completed writes, signing one if necessary. A read-only database returns the
     * newest signed checkpoint instead.
     */
    public Checkpoint checkpoint() throws IOException {
        if (!options.readOnly()) {
            requireReplication();
            return checkpointer.checkpoint();
        }
        Checkpointer.SignedCheckpoint newest = newestSigned();
        if (newest == null) {
            throw new CannotSignException(
                    "no checkpoint was signed yet, and the database was opened read-only; open it for"
                            + " writing to sign one");
        }
        return newest.checkpoint();
    }

    private Replication requireReplication() {
        if (replication == null) {
            throw new IllegalStateException("this database was opened without a replication and signs nothing");
        }
        return replication;
    }

    /**
     * Returns the newest signed checkpoint, or null. If it cannot be validated and the ledger is corrupt, reports the
     * corruption instead, because the signing key's entry may lie in the unreadable part.
     */
    private Checkpointer.@Nullable SignedCheckpoint newestSigned() throws IOException {
        try {
            return checkpointer.newest();
        } catch (CannotSignException e) {
            CorruptionException corruption = open.damage();
            if (corruption == null) {
                throw e;
            }
            throw new CorruptionException(
                    corruption.file(), corruption.offset(), corruption.length(), corruption.reason(), e);
        }
    }

    /** Returns the newest signed checkpoint, or null if there is none. Signs nothing. */
    @Nullable
    public Checkpoint newest() throws IOException {
        Checkpointer.SignedCheckpoint newest = newestSigned();
        return newest == null ? null : newest.checkpoint();
    }

    /** Returns the receipt of an entry, first signing a checkpoint if none covers it. */
    public Receipt receipt(long sequence) throws IOException {
        return receipts.of(sequence, covering(sequence));
    }

    /**
     * Returns the receipt of an entry, usually without reading its block. The table and key are only hints for the
     * index lookup.
     *
     * @param covering the checkpoint to use; null for the newest one, which is signed first if necessary
     */
    public Receipt receipt(TableName table, byte[] key, long sequence, @Nullable Checkpoint covering)
            throws IOException {
        return receipts.of(table, key, sequence, covering != null ? covering : covering(sequence));
    }

    /** Returns the receipt of an entry under a given checkpoint of this ledger, which must cover the entry. */
    public Receipt receipt(long sequence, Checkpoint covering) throws IOException {
        return receipts.of(sequence, covering);
    }

    /** Returns the receipt of an entry under a given checkpoint, without reading or including the value. */
    public Receipt receiptWithoutValue(long sequence, Checkpoint covering) throws IOException {
        return receipts.of(sequence, covering, false);
    }

    /**
     * Returns the block that contains an entry, through the receipt cache. The block may lack the values that are
     * stored in frames of their own.
     */
    public LedgerBlock bodyOf(long sequence) throws IOException {
        return receipts.blocks.of(sequence).block();
    }

    /** Returns a checkpoint that covers an entry, signing one if necessary. */
    private Checkpoint covering(long sequence) throws IOException {
        long entries = open.entries();
        if (sequence >= entries) {
            open.requireWhole();
        }
        if (sequence < 0 || sequence >= entries) {
            throw new IllegalArgumentException(
                    "there is no entry " + sequence + ": the newest has sequence " + (entries - 1));
        }
        Checkpointer.SignedCheckpoint newest = newestSigned();
        if (newest != null && sequence < newest.entries()) {
            return newest.checkpoint();
        }
        if (options.readOnly()) {
            throw new CannotSignException(
                    "no checkpoint signed so far covers entry " + sequence + ": the newest covers "
                            + (newest == null ? 0 : newest.entries())
                            + " entries, and the database was opened read-only. Open it for writing to sign one.");
        }
        requireReplication();
        if (periodic) {
            long bytes = checkpointer.bytesToReadBack();
            if (bytes > WAIT_BYTES_MAX && !readBack.lag().measureWhetherShort()) {
                duty.wake();
                throw new CheckpointPendingException("the checkpoint that covers entry " + sequence + " is being made: "
                        + bytes
                        + " bytes are read back and checked before they are signed. Try again later, or sign one"
                        + " and wait for it.");
            }
        }
        // bytesToReadBack() may have waited for the lock while another caller signed a checkpoint that covers the
        // entry.
        newest = newestSigned();
        return newest != null && sequence < newest.entries() ? newest.checkpoint() : checkpointer.checkpoint();
    }

    /**
     * Returns a proof that the tree of the first {@code from} blocks is a prefix of the tree of the first {@code to}
     * blocks.
     */
    public ConsistencyProof consistency(long from, long to) throws IOException {
        return receipts.consistency(from, to);
    }

    /** Returns the number of blocks in the newest signed checkpoint, without verifying it; 0 if none was signed. */
    public long newestSize() throws IOException {
        return checkpointer.newestSize();
    }

    /** Returns why checkpoints cannot be signed at present, or null if no problem is known. */
    @Nullable
    public String problem() {
        String key = keyProblem();
        return key != null ? key : duty.failure();
    }

    /**
     * Returns why this node's private key is unusable, or null. It reads the key file now, so that health reports show
     * the problem before anyone requests a receipt. External signers are probed in the background.
     */
    private @Nullable String keyProblem() {
        if (replication == null || options.readOnly()) {
            return null;
        }
        checkpointer.files().signers().forEach(ExternalSigner::keepTesting);
        try {
            open.index().checkReadable(); // Without the index, finding the keys would scan the whole ledger.
            String problem = SigningKeySelector.problem(checkpointer.files(), checkpointer.keys());
            return problem != null ? problem : replication.keyProblem();
        } catch (IOException e) {
            return null; // The index or the ledger has failed, which is reported elsewhere.
        }
    }

    /** Returns all signing keys of the ledger, active and retired, oldest first. */
    public List<LedgerKey> keys() throws IOException {
        List<LedgerKey> all = checkpointer.keys().all();
        if (all.isEmpty()) {
            open.requireWhole();
        }
        return all;
    }

    /** Adds the next signing key and has the old key endorse it. The old key keeps signing until {@link #rotate}. */
    public synchronized KeyRotation prepare(String author) throws IOException {
        requireReplication();
        return rotator.prepare(author);
    }

    /** Replaces the signing key: prepares a new key unless one is prepared, and retires the old one. */
    public synchronized KeyRotation rotate(String author) throws IOException {
        requireReplication();
        return rotator.rotate(author);
    }

    /**
     * Adds a new signing key when no existing key can sign, and retires the unusable ones. In a cluster, it then waits
     * a few seconds for the other members to get keys.
     */
    public KeyRotation replaceLost(String author) throws IOException {
        Replication cluster = requireReplication();
        KeyRotation done;
        synchronized (this) {
            done = rotator.replaceLost(author);
        }
        cluster.awaitNewKeys(); // The caller distributes the key list next, so it must include every member's new key.
        return done;
    }

    /**
     * Adds a key for this cluster member if it has no usable one.
     *
     * @return the height of a block that another member's checkpoint must cover before this member can sign; -1 if it
     *     can sign already
     */
    public synchronized long addNodeKey() throws IOException {
        requireReplication();
        return rotator.addNodeKey();
    }

    /**
     * Verifies a checkpoint that another member signed, and stores it in the anchor file if it is newer than the one
     * there.
     */
    public void accept(Checkpoint signed) throws IOException {
        checkpointer.accept(signed);
    }

    /** Signs the tree of the first {@code blocks} blocks for another member, if this ledger has the same root there. */
    public Checkpoint cosign(long blocks, Hash root) throws IOException {
        requireReplication();
        return checkpointer.cosign(blocks, root);
    }

    /**
     * Signs the tree of another member's checkpoint, together with the confirmation of a state root. The caller has
     * checked the confirmation.
     */
    public Checkpoint cosign(Checkpoint other, StateConfirmation confirmation) throws IOException {
        requireReplication();
        return checkpointer.cosign(other, confirmation);
    }

    /**
     * Signs a checkpoint of at least {@code blocks} blocks, together with the confirmation of a state root. The caller
     * has checked the confirmation.
     */
    public Checkpoint confirm(StateConfirmation confirmation, long blocks) throws IOException {
        requireReplication();
        return checkpointer.confirm(confirmation, blocks);
    }

    /** Signs the hash of part of an evidence file, as the extension line of a checkpoint of this ledger. */
    public Checkpoint seal(Checkpoint tree, Hash contents) throws IOException {
        requireWritableForEvidence();
        return checkpointer.seal(tree, contents);
    }

    /** Signs an entry count, which the caller has checked, as the extension line of a checkpoint of this ledger. */
    public Checkpoint signCount(Checkpoint tree, EntryCount count) throws IOException {
        requireWritableForEvidence();
        return checkpointer.sign(tree, count);
    }

    /**
     * Signs an entry count, which the caller has computed, as the extension line of the checkpoint that ends at the
     * last counted block.
     */
    public Checkpoint signCount(EntryCount count) throws IOException {
        long blocks = count.end();
        return signCount(checkpointer.checkpointOf(blocks, open.ledger().tree().rootAt(blocks)), count);
    }

    private void requireWritableForEvidence() throws IOException {
        requireReplication();
        if (options.readOnly()) {
            throw new CannotSignException("an evidence file needs a new signature: open the database for writing");
        }
    }

    /** Returns a new loader for the entries of one state proof. */
    public ReceiptFactory.Entries entries() {
        return receipts.new Entries();
    }

    /**
     * Returns a checkpoint of exactly {@code blocks} blocks, signed by a key that was added within those blocks.
     *
     * @throws CannotSignException if this node's signing key was added later, or it cannot sign
     */
    public Checkpoint checkpointOf(long blocks) throws IOException {
        requireReplication();
        Checkpoint signed =
                checkpointer.checkpointOf(blocks, open.ledger().tree().rootAt(blocks));
        List<VerifierKey> named = keys().stream()
                .filter(key -> key.height() < blocks)
                .map(LedgerKey::key)
                .toList();
        if (CheckpointSignatures.problem(signed, named) != null) {
            throw new CannotSignException("the signing key is newer than block " + (blocks - 1) + "; try again");
        }
        return signed;
    }

    /**
     * Cancels the probes of the external signers and closes the entry hash cache, so that the database can be closed.
     */
    public void stop() {
        checkpointer.files().signers().forEach(ExternalSigner::stop);
        entryHashes.close();
    }

    /**
     * Signs a final checkpoint if that is enabled and few bytes are left to verify, and converts the anchor file to a
     * plain note. Failures are only logged, so that the database can still be closed.
     */
    public void signAtClose() {
        LedgerPoint head = open.ledger().head();
        if (replication == null || options.readOnly() || head == null || open.hasFailed() || open.isCopying()) {
            return;
        }
        try {
            long bytes = options.checkpointAtClose() ? checkpointer.bytesToReadBack() : 0;
            if (bytes > CLOSE_BYTES_MAX) {
                LOG.info(
                        "{} bytes were not read back and signed at close; the next open or the next request for a checkpoint does so",
                        bytes);
            } else if (bytes > 0) {
                checkpointer.checkpoint();
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("no checkpoint was signed at close: {}", e.getMessage(), e instanceof IOException ? null : e);
        }
        try {
            checkpointer.leaveAnchorPlain();
        } catch (IOException | RuntimeException e) {
            LOG.warn("the anchor keeps a form with which releases up to 0.2.0 do not sign: {}", e.getMessage());
        }
    }
}
