package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.Options;
import io.blockdb.db.RootClaim;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexState;
import io.blockdb.db.index.LevelCursor;
import io.blockdb.db.index.LiveSstables;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.db.index.StoredIndex;
import io.blockdb.db.rules.SystemTableHistory;
import io.blockdb.db.signing.AnchorEvidence;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.io.Environment;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerScanStep;
import io.blockdb.ledger.LedgerScanner;
import io.blockdb.ledger.RawBlock;
import io.blockdb.ledger.TreeAudit;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.memtable.Memtable;
import io.blockdb.proof.VerifierKey;
import io.blockdb.sstable.PageCache;
import io.blockdb.sstable.SstableCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a database from the bytes on disk: the ledger with its hash chain, Merkle tree and rules
 * ({@link LedgerAudit}), the stored checkpoints ({@link RootsAudit}), the small files ({@link FilesAudit}), and that
 * the index matches the ledger exactly ({@link IndexComparison}). It continues after corruption, so that it can report
 * all of it.
 *
 * <p>With concurrent writes, even from another process, it verifies the ledger and the index as they were when it
 * started.
 *
 * <p>Threading: each instance runs one verification, on any thread.
 */
public final class Verifier {
    /**
     * The size of the SSTable page cache for the check of write-once keys, in bytes. It is separate from the open
     * database's cache.
     */
    private static final long PAGES_BYTES = 4 << 20;

    private static final int OPEN_SSTABLES_MAX = 64;

    private final DataDirectory directory;
    private final Options options;
    private final Environment environment;
    private final Ledger ledger;
    private final @Nullable OpenLedger live;
    private final IndexOpener indexes;
    private final VerifyScope scope;
    private final CorruptionCollector findings = new CorruptionCollector();
    private final FilesAudit files;
    private final PinnedSstables tables;
    private final VerifyProgress progress;
    private final NanoClock clock;

    private ReadThrottle throttle = ReadThrottle.FREE;
    private @Nullable ScrubRound round;
    private long bytesTotal;
    private long bytesDone;
    private @Nullable LedgerAudit auditing;

    /** A monotonic clock, in nanoseconds. */
    @FunctionalInterface
    public interface NanoClock {
        long nanos();
    }

    /** Opens the index of a database that is not open for writing, and replays the rest of the ledger into memory. */
    @FunctionalInterface
    public interface IndexOpener {
        /** Opens the ledger and its index. The caller must close the index and call {@link Ledger#abandon}. */
        OpenLedger open(DataDirectory directory, Options options) throws IOException;
    }

    /**
     * Creates a verification.
     *
     * @param live the database if this process has it open for writing; otherwise null
     * @param indexes opens the index if {@code live} is null
     */
    Verifier(
            DataDirectory directory,
            Options options,
            Ledger ledger,
            @Nullable OpenLedger live,
            IndexOpener indexes,
            VerifyScope scope,
            VerifyProgress progress,
            NanoClock clock) {
        this.directory = directory;
        this.options = options;
        this.environment = options.environment();
        this.ledger = ledger;
        this.live = live;
        this.indexes = indexes;
        this.scope = scope;
        this.progress = progress;
        this.clock = clock;
        this.files = new FilesAudit(environment.fileSystem(), directory, findings);
        this.tables = new PinnedSstables(environment.fileSystem(), directory.root());
    }

    /** Creates a verification of a database that is open in this process, for {@code BlockDb.verify}. */
    public static Verifier open(
            DataDirectory directory,
            Options options,
            OpenLedger open,
            IndexOpener indexes,
            VerifyScope scope,
            VerifyProgress progress,
            NanoClock clock) {
        OpenLedger live = options.readOnly() ? null : open;
        return new Verifier(directory, options, open.ledger(), live, indexes, scope, progress, clock);
    }

    /**
     * Configures a background round: one low-priority worker thread, a speed limited by {@code slow}, and progress
     * saved through {@code scrubbing}. The database must be open for writing, and the scope must be the whole database.
     * A resumed round also checks the blocks that were appended since it began.
     */
    Verifier inBackground(ReadThrottle slow, ScrubRound scrubbing) {
        throttle = slow;
        round = scrubbing;
        return this;
    }

    /**
     * Runs the verification, but fails if the database was closed in the meantime. Another process may then have
     * compacted or erased data, which would look like corruption here.
     *
     * @param open throws if the database is no longer open
     */
    public VerifyReport runWhile(Runnable open) throws IOException {
        VerifyReport found = run();
        open.run();
        return found;
    }

    VerifyReport run() throws IOException {
        try (tables) {
            return verify();
        }
    }

    private VerifyReport verify() throws IOException {
        long begin = clock.nanos();
        LedgerPoint start = start();
        LedgerId id = ledger.head() == null ? null : ledger.ledgerId();
        LedgerPoint recorded = files.recordedHead();
        IndexVersion manifest = files.manifest(id);
        while (live == null && manifest != null && !tables.hold(manifest)) {
            // An SSTable is missing. If another process has deleted it, that process has first written a newer
            // manifest.
            IndexVersion newer = files.manifest(id);
            if (newer == null || newer.number() == manifest.number()) {
                break;
            }
            manifest = newer;
        }
        // Read the visible entry count before pinning the index, so that the index and the ledger both contain at least
        // these entries.
        long published = live == null ? 0 : live.entries();
        AuditState saved = round == null ? null : round.saved();
        LiveSstables pinned = null;
        IndexComparison.IndexContent content = offline(manifest);
        if (live != null) {
            IndexState now = pin(live.index());
            pinned = now.tables();
            content = live(now, saved == null ? published : saved.ledgerSums.end());
        }
        List<RootClaim> storedClaims = new ArrayList<>(files.remembered(options, id));
        storedClaims.addAll(files.backupCheckpoint());
        List<RootClaim> claims = new ArrayList<>(storedClaims);
        claims.addAll(scope.claims());
        bytesTotal = ledger.fileStats().bytesToRead()
                + (scope.quick()
                        ? 0
                        : content.files().stream()
                                .mapToLong(file -> file.fileSize())
                                .sum());
        long entriesEnd = content.end();
        AuditState state = saved != null ? saved : newState(manifest, entriesEnd, start);
        bytesDone = state.bytesDone;
        boolean inBackground = round != null;
        int threads = inBackground ? 1 : Runtime.getRuntime().availableProcessors();
        // Open the tree's files before reading the end of the ledger, so that they cannot be ahead of the verified
        // blocks.
        try (TreeAudit treeFiles = id == null || !start.isGenesis()
                        ? null
                        : TreeAudit.open(environment.fileSystem(), directory.tree(), id);
                AuditPool pool = new AuditPool(
                        threads,
                        inBackground,
                        () -> new BlockAudit(scope, new EntrySums(entriesEnd), new EntryHash(state.hashKey)))) {
            refreshLedger();
            LedgerPoint end = ledger.head();
            ErasureCheck erasures = new ErasureCheck(findings, ledger, scope, state);
            RulesAudit rules = new RulesAudit(findings, start.isGenesis() && !scope.quick(), erasures, state);
            restore(rules);
            RootsAudit roots = new RootsAudit(findings, claims, treeFiles, start.isGenesis(), state);
            LedgerAudit audit = auditLedger(pool, roots, treeFiles, state, end, recorded, manifest, rules, erasures);
            boolean sound = start.isGenesis() && audit.soundEntries() == Long.MAX_VALUE && !hasUnreadableEnd(audit);
            checkSignatures(roots, storedClaims, id, rules, sound);
            boolean direct = audit.isDirect();
            if (!scope.quick()) {
                refreshLedger();
                erasures.finish(audit.end(), goOn -> rescan(start, end, goOn));
            }
            CorruptionException knownCorruption = ledger.damage();
            if (knownCorruption != null && !findings.ofLedger() && !erasures.accountsFor(knownCorruption)) {
                findings.add(knownCorruption, audit.heightOfKnown());
            }
            if (!scope.quick()) {
                files.checkKeys(rules.keys(), sound);
                if (scope.table() != null && audit.covered() == 0) {
                    findings.note("The given " + (scope.ofKey() ? "key" : "table")
                            + " has no entries, so no entries were verified.");
                }
                files.checkBackups();
                files.checkGapsAndMembers();
                files.checkErasedSpace();
                direct &= auditIndex(pool, content, state, start, audit, rules);
            }
            progress.checked(bytesTotal, bytesTotal, audit.end().blocks());
            if (!direct) {
                findings.note(
                        "The data was read from memory and not from a disk: the file system is in memory, or does not"
                                + " allow reads past the system's cache.");
            }
            return new VerifyReport(
                    audit.blocks(),
                    scope.quick() ? 0 : audit.entries(),
                    bytesDone,
                    (clock.nanos() - begin) / 1000,
                    direct,
                    findings.failures(),
                    findings.omitted(),
                    findings.notes());
        } finally {
            if (pinned != null) {
                pinned.release();
            }
        }
    }

    private AuditState newState(@Nullable IndexVersion manifest, long entriesEnd, LedgerPoint start) {
        byte[] hashKey = new byte[EntryHash.KEY_LENGTH];
        environment.randomness().fill(hashKey);
        return new AuditState(hashKey, manifest == null ? 0 : manifest.erasuresDoneThrough(), entriesEnd, start);
    }

    private void restore(RulesAudit rules) throws IOException {
        try {
            rules.restore(ledger);
        } catch (CorruptionException e) {
            // A block became corrupt after this round had checked it. Restart from block 0, which will report it.
            Objects.requireNonNull(round).discard();
            throw e;
        }
    }

    /**
     * Reloads the end of the ledger if another process may be writing to it. The ledger then includes every block that
     * the files read so far refer to, and the erasures of values that were found missing.
     */
    private void refreshLedger() throws IOException {
        if (live == null && ledger.damage() == null) {
            ledger.refresh(ledger.head());
        }
    }

    /** Returns whether corruption hides blocks at the end of the ledger, so that their content is unknown. */
    private boolean hasUnreadableEnd(LedgerAudit audit) {
        LedgerPoint head = ledger.head();
        return ledger.damage() != null && audit.end().blocks() <= (head == null ? 0 : head.blocks());
    }

    /**
     * Checks the signatures of the checkpoints that the database has stored, and of those that the caller supplied.
     *
     * @param sound whether the whole ledger was read and is intact
     */
    private void checkSignatures(
            RootsAudit roots, List<RootClaim> storedClaims, @Nullable LedgerId id, RulesAudit rules, boolean sound)
            throws IOException {
        List<VerifierKey> own =
                rules.keys().values().stream().map(SystemTableHistory.Key::key).toList();
        boolean allKnown = sound && !scope.quick();
        for (RootClaim claim : storedClaims) {
            List<VerifierKey> known = new ArrayList<>(own);
            if (!allKnown) {
                // Some keys of the ledger may be unknown. The private key files can still show whether the checkpoint
                // was altered.
                known.addAll(KeyFiles.of(directory, options)
                        .verifierKeys(claim.checkpoint().origin()));
            }
            roots.checkSignatures(List.of(claim), id, known, allKnown, true);
        }
        roots.checkSignatures(scope.claims(), id, own, allKnown, false);
    }

    private LedgerPoint start() throws IOException {
        LedgerPoint head = ledger.head();
        long blocks = head == null ? 0 : head.blocks();
        if (scope.fromHeight() > blocks) {
            throw new IllegalArgumentException(
                    "there is no block " + scope.fromHeight() + ": the newest has height " + (blocks - 1));
        }
        return ledger.pointAt(scope.fromHeight());
    }

    private static IndexComparison.IndexContent offline(@Nullable IndexVersion manifest) {
        LedgerPoint reached = manifest == null || manifest.files().isEmpty() ? null : manifest.reached();
        return manifest == null || reached == null
                ? new IndexComparison.IndexContent(IndexVersion.empty(), List.of(), 0, false)
                : new IndexComparison.IndexContent(manifest, List.of(), reached.entries(), false);
    }

    private static IndexState pin(LsmIndex index) {
        for (; ; ) {
            IndexState state = index.state();
            if (state.tables().acquire()) {
                return state;
            }
        }
    }

    private static IndexComparison.IndexContent live(IndexState state, long published) {
        return new IndexComparison.IndexContent(state.tables().version(), memtables(state), published, true);
    }

    private static List<Memtable> memtables(IndexState state) {
        List<Memtable> memtables = new ArrayList<>();
        memtables.add(state.active());
        state.frozen().forEach(frozen -> memtables.add(frozen.memtable()));
        return memtables;
    }

    private LedgerAudit auditLedger(
            AuditPool pool,
            RootsAudit tree,
            @Nullable TreeAudit treeFiles,
            AuditState state,
            @Nullable LedgerPoint end,
            @Nullable LedgerPoint recorded,
            @Nullable IndexVersion manifest,
            RulesAudit rules,
            ErasureCheck erasures)
            throws IOException {
        LedgerAudit audit = new LedgerAudit(findings, tree, rules, erasures, state.point, this::ledgerRead, throttle);
        auditing = audit;
        if (recorded != null) {
            audit.expect("ledger/HEAD", recorded);
        }
        LedgerPoint reached = manifest == null ? null : manifest.reached();
        if (reached != null) {
            audit.expect(FilesAudit.MANIFEST, reached);
        }
        CorruptionException knownCorruption = ledger.damage();
        if (knownCorruption != null) {
            audit.locate(knownCorruption);
        }
        if (end != null || knownCorruption != null) {
            try (LedgerScanner scan = scanner(state.point, end)) {
                Pause.Findings soFar = () -> {
                    List<Failure> found = new ArrayList<>(
                            erasures.failuresSoFar(Objects.requireNonNull(live).index()));
                    Stream.concat(
                                    Stream.ofNullable(treeFiles).flatMap(each -> each.differences().stream()),
                                    scan.frameIndexDamage().stream())
                            .forEach(corruption -> found.add(new Failure(corruption, -1, -1, null, null)));
                    record(state, pool, audit, rules, treeFiles);
                    return found;
                };
                audit.run(scan, pool, pause(state, soFar));
                scan.frameIndexDamage().forEach(corruption -> findings.add(corruption, -1));
            }
        }
        record(state, pool, audit, rules, treeFiles);
        LedgerPoint last = audit.end();
        if (audit.endsUnreadable()) {
            tree.missing();
        }
        tree.finish(
                last.blocks(),
                LedgerScanner.fileName(last.place()),
                last.place().offset(),
                audit.endsUnreadable());
        ledger.recoveryNotes().forEach(findings::note);
        String unfinished = ledger.unfinished();
        if (unfinished != null && directory.writer() == null) {
            findings.note(unfinished);
        }
        return audit;
    }

    /** Updates the {@link AuditState} to the last block checked. No batch may be in flight in the pool. */
    private static void record(
            AuditState state, AuditPool pool, LedgerAudit audit, RulesAudit rules, @Nullable TreeAudit treeFiles) {
        state.point = audit.end();
        state.treeHashes = treeFiles == null ? List.of() : treeFiles.openHashes();
        pool.moveSumsTo(state.ledgerSums);
        rules.record();
    }

    /** Returns the hook that periodically saves a background round's state; null for a foreground verification. */
    private @Nullable Pause pause(AuditState state, Pause.Findings more) {
        if (round == null) {
            return null;
        }
        return new Pause(round, state, findings, () -> {
            state.bytesDone = bytesDone;
            return more.get();
        });
    }

    /**
     * Opens a scan from {@code start} to {@code end}. A corrupt ledger is scanned to the end of its files instead,
     * because more blocks may follow the corruption.
     */
    private LedgerScanner scanner(LedgerPoint start, @Nullable LedgerPoint end) throws IOException {
        return new LedgerScanner(
                environment.fileSystem(), directory.ledger(), start, ledger.damage() == null ? end : null);
    }

    /** Passes the readable blocks to the predicate again, until it returns false. */
    private void rescan(LedgerPoint start, @Nullable LedgerPoint end, Predicate<LedgerBlock> goOn) throws IOException {
        try (LedgerScanner scan = scanner(start, end)) {
            for (LedgerScanStep step; (step = scan.next()) != null; ) {
                RawBlock raw = step.block();
                if (raw == null) {
                    continue;
                }
                throttle.read(raw.frameLength());
                LedgerBlock block;
                try {
                    block = raw.decode();
                } catch (CorruptionException reported) {
                    continue;
                }
                if (!goOn.test(block)) {
                    return;
                }
            }
        }
    }

    private void ledgerRead(long bytes) {
        bytesDone += bytes;
        LedgerAudit audit = auditing;
        progress.checked(
                Math.min(bytesDone, bytesTotal),
                bytesTotal,
                audit == null ? 0 : audit.end().blocks());
    }

    /** Compares the index with the ledger. Returns whether all SSTables were read with direct I/O. */
    private boolean auditIndex(
            AuditPool pool,
            IndexComparison.IndexContent content,
            AuditState state,
            LedgerPoint start,
            LedgerAudit audit,
            RulesAudit rules)
            throws IOException {
        SpansCheck spans = files.spans(ledger);
        IndexComparison index = new IndexComparison(
                tables, directory.root(), content, spans, scope, state, start.entries(), this::ledgerRead, throttle);
        boolean whole = index.read(pool, findings, pause(state, spans::failures));
        EntrySums sums = state.ledgerSums;
        List<Integer> differing = new ArrayList<>(sums.differing(index.sums()));
        long sound = Math.min(audit.soundEntries(), audit.end().entries());
        differing.removeIf(range -> Math.min(sums.begin(range + 1), content.end()) > sound);
        if (!whole) {
            findings.note("The index was not compared with the ledger, because a part of it cannot be read.");
        } else if (!differing.isEmpty()) {
            Failure unnamed = new Failure(
                    "index/", 0, -1, "index and ledger differ near sequence " + sums.begin(differing.get(0)));
            if (round != null) {
                // Report the mismatch now, because identifying the entries rereads the index and takes long.
                round.found(List.of(unnamed));
            }
            try {
                new IndexDifferences(index, ledger, scope, new EntryHash(state.hashKey), findings).name(differing);
            } catch (CorruptionException e) {
                findings.note("The index differs from the ledger, and not all differences could be determined: "
                        + e.getMessage() + ".");
            }
            if (findings.isEmpty()) {
                findings.add(unnamed);
            }
        } else if (sound < content.end()) {
            findings.note("The index was compared with the ledger only up to the damage.");
        } else {
            spans.failures().forEach(findings::add);
            if (start.isGenesis() && findings.isEmpty()) {
                checkUnique(content, rules);
            }
        }
        return index.isDirect();
    }

    /** Looks for write-once keys with more than one entry. It uses the index, which has been verified by now. */
    private void checkUnique(IndexComparison.IndexContent content, RulesAudit rules) throws IOException {
        if (live != null) {
            try (SstableCache cache = new SstableCache(
                    environment.fileSystem(), directory.root(), new PageCache(PAGES_BYTES), OPEN_SSTABLES_MAX)) {
                checkUnique(content, rules, file -> cache.acquire(file.fileNumber()));
            }
            return;
        }
        if (ledger.head() == null) {
            return;
        }
        // The index on disk may end before the ledger does. Opening it replays the missing blocks into memory, unless
        // there are too many.
        OpenLedger opened = indexes.open(directory, options);
        LsmIndex index = opened.index();
        try (index) {
            index.checkReadable();
            IndexState state = index.state();
            checkUnique(
                    new IndexComparison.IndexContent(state.tables().version(), memtables(state), Long.MAX_VALUE, true),
                    rules,
                    index::acquire);
        } catch (IndexBehindException e) {
            findings.note(
                    "It could not be checked whether write-once keys have only one entry: " + e.getMessage() + ".");
        } finally {
            opened.ledger().abandon();
        }
    }

    private void checkUnique(IndexComparison.IndexContent content, RulesAudit rules, LevelCursor.SstableOpener opener)
            throws IOException {
        UniqueKeyAudit keys = new UniqueKeyAudit(content, opener, ledger, scope, findings);
        for (TableName table : rules.used()) {
            if (isCovered(table) && rules.catalog().of(table).policy() == TablePolicy.WRITE_ONCE) {
                keys.check(table);
            }
        }
        if (isCovered(SystemTables.TRANSACTIONS)) {
            keys.check(SystemTables.TRANSACTIONS);
        }
    }

    private boolean isCovered(TableName table) {
        return scope.table() == null || table.equals(scope.table());
    }

    /** Verifies a database that is not open in this process, for {@code BlockDb.verify}. */
    public static VerifyReport closed(
            Path directory,
            Options options,
            IndexOpener indexes,
            VerifyScope scope,
            VerifyProgress progress,
            NanoClock clock)
            throws IOException {
        Environment environment = options.environment();
        try (DataDirectory data = DataDirectory.openBesideWriter(environment.fileSystem(), directory)) {
            LedgerPoint known =
                    StoredIndex.readBesideWriter(environment.fileSystem(), data).reached();
            try (Ledger ledger = Ledger.open(
                    environment,
                    data.ledger(),
                    data.quarantine(),
                    options.withReadOnly(true).ledgerOptions(),
                    known,
                    new AnchorEvidence(data, options, new ArrayList<>()))) {
                return new Verifier(data, options, ledger, null, indexes, scope, progress, clock).run();
            } catch (CorruptionException e) {
                return failed(e);
            }
        }
    }

    private static VerifyReport failed(CorruptionException e) {
        CorruptionCollector findings = new CorruptionCollector();
        findings.add(e, -1);
        return new VerifyReport(0, 0, 0, 0, true, findings.failures(), 0, List.of());
    }
}
