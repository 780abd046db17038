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
 * The signing part of an open database: signs checkpoints when they are due, and creates receipts.
 *
 * <p>Threading: any thread.
 */
public final class SigningService {
    private static final Logger LOG = LoggerFactory.getLogger(SigningService.class);

    /** The most bytes that closing the database reads back. It takes some tenths of a second. */
    static final long CLOSE_BYTES_MAX = 64 << 20;

    /** If the background thread signs, a receipt waits for more bytes to be read back only if that takes seconds. */
    public static final long WAIT_BYTES_MAX = 64 << 20;

    private final OpenLedger open;
    private final Options options;
    /** Null if the database is written through its engine only. Such a database signs nothing. */
    private final @Nullable Replication replication;

    private final Checkpointer checkpointer;
    private final EntryHashFile entryHashes;
    private final ReceiptFactory receipts;
    private final KeyRotator rotator;
    private final Duty duty;
    private final BackgroundReadBack readBack;

    /** Whether the duty signs at an interval. */
    private final boolean periodic;

    public SigningService(
            DataDirectory directory,
            Options options,
            OpenLedger open,
            BlockSummaries summaries,
            CompromisedKeys thefts,
            SystemTableWriter writes,
            @Nullable Replication replication,
            Duties duties) {
        this.open = open;
        this.options = options;
        this.replication = replication;
        this.entryHashes =
                new EntryHashFile(directory.index(), options, open.index()::unflushedBytes, EntryHashFile.CAPACITY);
        this.receipts = new ReceiptFactory(open, summaries, entryHashes);
        this.checkpointer = new Checkpointer(open, thefts, options, directory, replication, receipts.blocks);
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
            // What an outage has left unsigned does not wait for the next interval.
            duties.add(signer.watch(signer.equals(files.signer()) ? "signer" : "previous_signer", duty::wake));
        }
        this.readBack = new BackgroundReadBack(open.ledger(), checkpointer, options.segmentSize(), duties);
        if (periodic) {
            duty.start();
            readBack.start();
        }
    }

    /** How much the blocks that are not read back yet should slow writers. */
    public double pressure() {
        return Lag.pressure(readBack.lag().seconds());
    }

    private StepResult signNewBlocks() throws IOException {
        if (checkpointer.isJoining()) {
            return StepResult.STANDBY;
        }
        checkpointer.checkpointUnless(() -> {
            duty.progress();
            return duty.isCancelled();
        });
        return StepResult.DONE;
    }

    private long unsignedBlocks() throws IOException {
        long signed = newestSize();
        LedgerPoint head = open.ledger().head();
        return head == null ? 0 : Math.max(0, head.blocks() - signed);
    }

    /** As {@code BlockDb.checkpoint}. */
    public Checkpoint checkpoint() throws IOException {
        if (!options.readOnly()) {
            requireReplication();
            return checkpointer.checkpoint();
        }
        Checkpointer.SignedCheckpoint newest = remembered();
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
     * The newest signed checkpoint. If the ledger is damaged, the entries of the keys may be after the damage; then the
     * damage is reported instead.
     */
    private Checkpointer.@Nullable SignedCheckpoint remembered() throws IOException {
        try {
            return checkpointer.newest();
        } catch (CannotSignException e) {
            CorruptionException damage = open.damage();
            if (damage == null) {
                throw e;
            }
            throw new CorruptionException(damage.file(), damage.offset(), damage.length(), damage.reason(), e);
        }
    }

    /** As {@code BlockDb.newestCheckpoint}. */
    @Nullable
    public Checkpoint newest() throws IOException {
        Checkpointer.SignedCheckpoint newest = remembered();
        return newest == null ? null : newest.checkpoint();
    }

    /** As {@code BlockDb.receipt}. */
    public Receipt receipt(long sequence) throws IOException {
        return receipts.of(sequence, covering(sequence));
    }

    /** As {@code Engine.receipt}. */
    public Receipt receipt(TableName table, byte[] key, long sequence, @Nullable Checkpoint covering)
            throws IOException {
        return receipts.of(table, key, sequence, covering != null ? covering : covering(sequence));
    }

    /** As {@link ReceiptFactory#of}. */
    public Receipt receipt(long sequence, Checkpoint covering) throws IOException {
        return receipts.of(sequence, covering);
    }

    /** As {@link #receipt(long, Checkpoint)}. It neither reads nor shows the value. */
    public Receipt receiptWithoutValue(long sequence, Checkpoint covering) throws IOException {
        return receipts.of(sequence, covering, false);
    }

    /** As {@code Engine.bodyOf}. */
    public LedgerBlock bodyOf(long sequence) throws IOException {
        return receipts.blocks.of(sequence).block();
    }

    /** A checkpoint that covers an entry. */
    private Checkpoint covering(long sequence) throws IOException {
        long entries = open.entries();
        if (sequence >= entries) {
            open.requireWhole();
        }
        if (sequence < 0 || sequence >= entries) {
            throw new IllegalArgumentException(
                    "there is no entry " + sequence + ": the newest has sequence " + (entries - 1));
        }
        Checkpointer.SignedCheckpoint newest = remembered();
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
        // The call above may have waited for the signature of another caller.
        newest = remembered();
        return newest != null && sequence < newest.entries() ? newest.checkpoint() : checkpointer.checkpoint();
    }

    /** As {@code BlockDb.consistency}. */
    public ConsistencyProof consistency(long from, long to) throws IOException {
        return receipts.consistency(from, to);
    }

    /** As {@code Stats.signedBlocks}. */
    public long newestSize() throws IOException {
        return checkpointer.newestSize();
    }

    /** As {@code Stats.signingProblem}. */
    @Nullable
    public String problem() {
        String key = keyProblem();
        return key != null ? key : duty.failure();
    }

    /**
     * Reads the private key now, so that nobody has to ask for a receipt to learn that it is unusable. Signers are
     * tested in the background.
     */
    private @Nullable String keyProblem() {
        if (replication == null || options.readOnly()) {
            return null;
        }
        checkpointer.files().signers().forEach(ExternalSigner::keepTesting);
        try {
            open.index().checkReadable(); // without the index, finding the keys reads the whole ledger
            String problem = SigningKeySelector.problem(checkpointer.files(), checkpointer.keys());
            return problem != null ? problem : replication.keyProblem();
        } catch (IOException e) {
            return null; // a problem of the index or the ledger, which have reports of their own
        }
    }

    /** As {@code BlockDb.keys}. */
    public List<LedgerKey> keys() throws IOException {
        List<LedgerKey> all = checkpointer.keys().all();
        if (all.isEmpty()) {
            open.requireWhole();
        }
        return all;
    }

    /** As {@code BlockDb.prepareKey}. */
    public synchronized KeyRotation prepare(String author) throws IOException {
        requireReplication();
        return rotator.prepare(author);
    }

    /** As {@code BlockDb.rotateKey}. */
    public synchronized KeyRotation rotate(String author) throws IOException {
        requireReplication();
        return rotator.rotate(author);
    }

    /** As {@code BlockDb.replaceLostKey}. */
    public KeyRotation replaceLost(String author) throws IOException {
        Replication cluster = requireReplication();
        KeyRotation done;
        synchronized (this) {
            done = rotator.replaceLost(author);
        }
        cluster.awaitNewKeys(); // The caller hands out the list of keys next, so it must be complete.
        return done;
    }

    /** As {@code BlockDb.addNodeKey}. */
    public synchronized long addNodeKey() throws IOException {
        requireReplication();
        return rotator.addNodeKey();
    }

    /** As {@code BlockDb.acceptCheckpoint}. */
    public void accept(Checkpoint signed) throws IOException {
        checkpointer.accept(signed);
    }

    /** As {@code Engine.cosign}. */
    public Checkpoint cosign(long blocks, Hash root) throws IOException {
        requireReplication();
        return checkpointer.cosign(blocks, root);
    }

    /** As {@link #cosign(long, Hash)}, with a confirmation that the caller has checked. */
    public Checkpoint cosign(Checkpoint other, StateConfirmation confirmation) throws IOException {
        requireReplication();
        return checkpointer.cosign(other, confirmation);
    }

    /** A checkpoint of at least this many blocks, with a confirmation that the caller has checked. */
    public Checkpoint confirm(StateConfirmation confirmation, long blocks) throws IOException {
        requireReplication();
        return checkpointer.confirm(confirmation, blocks);
    }

    /** As {@code BlockDb.seal}. */
    public Checkpoint seal(Checkpoint tree, Hash contents) throws IOException {
        requireWritableForEvidence();
        return checkpointer.seal(tree, contents);
    }

    /** Signs a count that the caller has checked, with a checkpoint of this ledger. */
    public Checkpoint signCount(Checkpoint tree, EntryCount count) throws IOException {
        requireWritableForEvidence();
        return checkpointer.sign(tree, count);
    }

    /** Signs a count that the caller has made, with the tree that ends where the count does. */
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

    /** Reads the entries for one proof of state. */
    public ReceiptFactory.Entries entries() {
        return receipts.new Entries();
    }

    /**
     * A checkpoint of exactly the first blocks, signed by a key that they name.
     *
     * @throws CannotSignException if this node has no such key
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

    /** Ends the tests of the signers and closes the cache of entry hashes, so that the database can be closed. */
    public void stop() {
        checkpointer.files().signers().forEach(ExternalSigner::stop);
        entryHashes.close();
    }

    /**
     * Signs a checkpoint of the writes since the last one, if that does not take long, and leaves the anchor as a plain
     * note. A failure does not keep the database from being closed.
     */
    public void signAtClose() {
        LedgerPoint head = open.ledger().head();
        if (replication == null || options.readOnly() || head == null || open.hasFailed()) {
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
