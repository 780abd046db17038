package io.blockdb.cli.backend;

import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.anchors.EndorsedNotes;
import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Clocks;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.Erasure;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.Stats;
import io.blockdb.db.TableInfo;
import io.blockdb.evidence.AnswerRequest;
import io.blockdb.evidence.AnswerWriter;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceQuestion;
import io.blockdb.evidence.EvidenceRights;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.EvidenceWriter;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Wanted;
import io.blockdb.service.EntryKey;
import io.blockdb.service.ErasedRecord;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.KeyChange;
import io.blockdb.service.LocalProofs;
import io.blockdb.service.LocalStore;
import io.blockdb.service.Maintenance;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Replica;
import io.blockdb.service.Store;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link BlockDb} that is open in this process to the interface that commands use. The caller remains
 * responsible for closing it.
 *
 * <p>Threading: as thread-safe as the underlying {@link BlockDb}.
 */
public final class EmbeddedDatabase implements Database, Maintenance, Replica {
    private final BlockDb db;
    private final ReadHook beforeReading;

    /**
     * A callback that runs before each read of keys or tables, for example to warn that the directory holds only one
     * shard.
     */
    interface ReadHook {
        void run() throws IOException;
    }

    public EmbeddedDatabase(BlockDb db) {
        this(db, () -> {});
    }

    EmbeddedDatabase(BlockDb db, ReadHook beforeReading) {
        this.db = db;
        this.beforeReading = beforeReading;
    }

    @Override
    public BlockDb database() {
        return db;
    }

    @Override
    public Store store() throws IOException {
        beforeReading.run();
        return new LocalStore(this);
    }

    /**
     * Returns the store for writing. Throws if the directory holds one shard, because only the cluster can route a
     * write to the right shard.
     */
    @Override
    public Store writable() throws IOException {
        SingleShardGuard.refuse(db, "write");
        return new LocalStore(this);
    }

    @Override
    public @Nullable TableListing tablesBeforeWrite() {
        try {
            List<TableName> names = new ArrayList<>();
            for (TableInfo table : db.tables()) {
                names.add(table.name());
            }
            return new TableListing(names, db.snapshot().rules().implicitTables());
        } catch (IOException e) {
            return null;
        }
    }

    @Override
    public void buildIndexes(CopyProgress progress) throws IOException {
        db.buildIndexes(progress);
    }

    /**
     * Returns the engine, for work that is only possible with the directory.
     *
     * @throws IllegalStateException if the database is on a server; call {@code RootCommand.requireDirectory} first
     */
    public static BlockDb engine(Database database) {
        if (database instanceof EmbeddedDatabase embedded) {
            return embedded.db;
        }
        throw new IllegalStateException("the database is not open in this process");
    }

    @Override
    public String author() {
        return "";
    }

    @Override
    public Accounts accounts() {
        return new EmbeddedAccounts(db.principals(), Clocks.calendar());
    }

    @Override
    public long expiryAfter(Duration lifetime) {
        return db.expiryAfter(lifetime);
    }

    @Override
    public List<IndexInfo> indexes() throws IOException {
        beforeReading.run();
        return db.indexes();
    }

    @Override
    public ErasedValue erase(
            TableName table, byte[] key, long sequence, String reason, String author, @Nullable Duration timeout)
            throws IOException {
        Commit commit = db.erase(table, key, sequence, reason, author);
        db.awaitErased(commit);
        return new ErasedValue(commit, db.copiesOf(sequence));
    }

    @Override
    public ErasedRecord eraseRevisions(
            TableName table, byte[] key, RevisionScope scope, String reason, String author, @Nullable Duration timeout)
            throws IOException {
        ErasedRevisions done = db.eraseRevisions(table, key, scope, reason, author);
        Commit last = done.last();
        return new ErasedRecord(
                done.erased(),
                done.remaining(),
                last == null ? null : new ErasedValue(last, done.copies()),
                done.copies().warnings());
    }

    @Override
    public long eraseDue() throws IOException {
        return db.retention().eraseDue();
    }

    @Override
    public void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        beforeReading.run();
        db.erasures(pendingOnly, visitor);
    }

    @Override
    public long height() {
        return db.snapshot().height();
    }

    @Override
    public void requireWhole() throws IOException {
        db.engine().requireWhole();
    }

    @Override
    public void refresh() throws IOException {
        db.refresh();
    }

    @Override
    public List<DutyStatus> duties() {
        return db.duties();
    }

    @Override
    public DatabaseStatistics statistics() throws IOException {
        Stats stats = db.stats();
        return new DatabaseStatistics(stats, LastSignature.micros(stats), db.writer());
    }

    @Override
    public LocalProofs proofs() {
        return new LocalProofs(db, true);
    }

    @Override
    public Maintenance maintenance() {
        return this;
    }

    @Override
    public @Nullable Receipt coveredReceipt(EntryKey entry) throws IOException {
        return proofs().isCovered(entry) ? proofs().receiptAtSequence(entry) : null;
    }

    /**
     * Returns an entry's receipt against a checkpoint that has the requested cosignatures or time stamp.
     * {@link #endorsed} selects that checkpoint.
     */
    public Receipt endorsedReceipt(Path directory, EntryKey entry, Wanted wanted) throws IOException {
        return db.receipt(
                entry.sequence(),
                endorsed(directory, db.blockOf(entry.sequence()).height(), wanted));
    }

    /**
     * Returns a checkpoint that covers a block and has the requested witness cosignatures or time stamp. It is taken
     * from the anchor records that a server has stored in the data directory. Throws if there is none.
     *
     * @param directory this database's directory, which may be a shard's subdirectory in a member's data directory
     */
    public Checkpoint endorsed(Path directory, long height, Wanted wanted) throws IOException {
        Path parent = directory.toAbsolutePath().normalize().getParent();
        boolean shard =
                parent != null && parent.endsWith("shards") && !Files.exists(directory.resolve(AnchorFiles.DIRECTORY));
        AnchorFiles files = AnchorFiles.of(
                shard ? directory.resolve("../..") : directory,
                Objects.requireNonNull(db.engine().ledgerId()));
        Checkpoint found = EndorsedNotes.covering(files.newest(), height, wanted);
        if (found == null) {
            throw new StoreException(ErrorCode.CONFLICT, EndorsedNotes.missing(height, wanted));
        }
        return found;
    }

    /**
     * Creates an evidence file for the selected records' histories. It includes the anchor records that a server has
     * stored in the data directory.
     */
    public byte[] evidence(Path directory, EvidenceSelection selection, boolean complete, boolean withBreaks)
            throws IOException {
        prepareEvidence(selection.table(), complete);
        EvidencePage page = EvidencePage.current();
        List<AnchoredCheckpoint> anchors = anchors(directory);
        long createdAtMicros = db.snapshot().timeMicros();
        EvidenceWriter writer = new EvidenceWriter(
                this, EvidenceWriter.Cosigners.NONE, selection, EvidenceRights.EVERYTHING, EvidenceWriter.BYTES_MAX);
        byte[] part = withBreaks
                ? writer.write(
                        db::checkpoint,
                        anchors,
                        page.hash(),
                        createdAtMicros,
                        complete,
                        new LocalStore(this).recording(selection.table(), null, ReadPoint.NOW),
                        true)
                : writer.write(db.checkpoint(), anchors, page.hash(), createdAtMicros, complete);
        return page.around(List.of(part));
    }

    /**
     * Creates an evidence file with the result of a query. If it includes recording gaps ({@code withBreaks}), the file
     * has format version 4.
     */
    public byte[] evidence(Path directory, EvidenceQuestion question, boolean complete, boolean withBreaks)
            throws IOException {
        prepareEvidence(question.table(), complete);
        AnswerRequest request = AnswerRequest.of(
                store(), question, EvidenceRights.EVERYTHING, db.snapshot().timeMicros(), complete);
        AnswerWriter writer = new AnswerWriter(this, EvidenceWriter.Cosigners.NONE, request, EvidenceWriter.BYTES_MAX);
        byte[] part = withBreaks
                ? writer.write(db::checkpoint, anchors(directory), question.recording(new LocalStore(this)), true)
                : writer.write(db::checkpoint, anchors(directory));
        return EvidencePage.current().around(List.of(part));
    }

    private List<AnchoredCheckpoint> anchors(Path directory) throws IOException {
        return AnchorFiles.of(directory, db.checkpoint().origin().ledgerId()).newest();
    }

    private void prepareEvidence(TableName name, boolean complete) throws IOException {
        SingleShardGuard.refuse(db, "make an evidence file");
        if (tables().stream().noneMatch(table -> table.name().equals(name))) {
            throw new StoreException(ErrorCode.NOT_FOUND, "there is no table '" + name + "'");
        }
        if (complete && db.provedTables().isProved(name)) {
            try {
                db.provedTables().build(name, (done, total) -> {});
            } catch (ReadOnlyException e) {
                // The evidence file then omits the state proofs that would need a write to the ledger, and its verdict
                // says so.
            }
        }
    }

    @Override
    public void buildProofs(TableName table, CopyProgress progress) throws IOException {
        db.provedTables().build(table, progress);
    }

    @Override
    public List<String> resumeErasure(boolean dryRun, String author) throws IOException {
        SingleShardGuard.refuse(db, "resume the erasure in all shards");
        return dryRun ? db.retention().waitsFor() : db.retention().resume(author);
    }

    @Override
    public boolean reportStolenKey(String keyId, @Nullable Checkpoint kept) throws IOException {
        return db.reportStolenKey(keyId, kept, "");
    }

    @Override
    public KeyRotation changeKey(KeyChange change, String author) throws IOException {
        return change.apply(db, author);
    }

    @Override
    public BackupReport backup(Path directory, BackupOptions options, CopyProgress progress) throws IOException {
        SingleShardGuard.refuse(db, "back up all shards");
        return db.backup(directory, options, progress);
    }
}
