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
 * Verifies a database from the bytes on the disk: the ledger with its chain, tree and rules ({@link LedgerAudit}),
 * recorded checkpoints ({@link RootsAudit}), the small files ({@link FilesAudit}), and whether the index matches the
 * ledger exactly ({@link IndexComparison}). Continues after damage and reports all of it.
 *
 * <p>If others write at the same time, also in other processes, it verifies the ledger and the index as they were at
 * the beginning.
 *
 * <p>Threading: any thread. Each verification needs a new object.
 */
public final class Verifier {
    /** Size of the page cache for checking keys. It is separate from the cache of the open database. */
    private static final long PAGES_BYTES = 4 << 20;

    private static final int OPEN_SSTABLES_MAX = 64;

    private final DataDirectory directory;
    private final Options options;
    private final Environment environment;
    private final Ledger ledger;
    private final @Nullable OpenLedger live;
    private final IndexOpener indexes;
    private final VerifyScope scope;
    private final CorruptionCollector damages = new CorruptionCollector();
    private final FilesAudit files;
    private final PinnedSstables tables;
    private final VerifyProgress progress;
    private final NanoClock clock;

    private ReadThrottle throttle = ReadThrottle.FREE;
    private @Nullable ScrubRound round;
    private long bytesTotal;
    private long bytesDone;
    private @Nullable LedgerAudit auditing;

    /** A source of elapsed time. */
    @FunctionalInterface
    public interface NanoClock {
        long nanos();
    }

    /**
     * Opens the index of a database that is not open for writing, and updates it in memory to the end of the ledger.
     */
    @FunctionalInterface
    public interface IndexOpener {
        /** The caller closes the index and abandons the ledger. */
        OpenLedger open(DataDirectory directory, Options options) throws IOException;
    }

    /**
     * @param live the open database, or null if it is closed or read-only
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
        this.files = new FilesAudit(environment.fileSystem(), directory, damages);
        this.tables = new PinnedSstables(environment.fileSystem(), directory.root());
    }

    /** Verifies a database that is open in this process; see {@code BlockDb.verify}. */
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
     * Makes the verification use one thread of low priority, with a speed limited by {@code slow}. The database must be
     * open for writing, and the scope whole. A round that continues also checks the blocks that were added since it
     * began.
     */
    Verifier inBackground(ReadThrottle slow, ScrubRound scrubbing) {
        throttle = slow;
        round = scrubbing;
        return this;
    }

    /**
     * As {@link #run}, for a database that may be closed meanwhile. The next process that opens it may compact and
     * erase, which would look like damage here.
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
            // If another process has deleted a file, there is a newer manifest.
            IndexVersion newer = files.manifest(id);
            if (newer == null || newer.number() == manifest.number()) {
                break;
            }
            manifest = newer;
        }
        // Read this first. The index contains everything that readers see, and the ledger reaches at least as far.
        long published = live == null ? 0 : live.entries();
        AuditState saved = round == null ? null : round.saved();
        LiveSstables pinned = null;
        IndexComparison.IndexContent content = offline(manifest);
        if (live != null) {
            IndexState now = pin(live.index());
            pinned = now.tables();
            content = live(now, saved == null ? published : saved.ledgerSums.end());
        }
        List<RootClaim> remembered = new ArrayList<>(files.remembered(options, id));
        remembered.addAll(files.backupCheckpoint());
        List<RootClaim> claims = new ArrayList<>(remembered);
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
        // The tree's record must not be newer than the end of what is read.
        try (TreeAudit treeFiles = id == null || !start.isGenesis()
                        ? null
                        : TreeAudit.open(environment.fileSystem(), directory.tree(), id);
                AuditPool pool = new AuditPool(
                        threads,
                        inBackground,
                        () -> new BlockAudit(scope, new EntrySums(entriesEnd), new EntryHash(state.hashKey)))) {
            follow();
            LedgerPoint end = ledger.head();
            ErasureCheck erasures = new ErasureCheck(damages, ledger, scope, state);
            RulesAudit rules = new RulesAudit(damages, start.isGenesis() && !scope.quick(), erasures, state);
            restore(rules);
            RootsAudit roots = new RootsAudit(damages, claims, treeFiles, start.isGenesis(), state);
            LedgerAudit audit = auditLedger(pool, roots, treeFiles, state, end, recorded, manifest, rules, erasures);
            boolean sound = start.isGenesis() && audit.soundEntries() == Long.MAX_VALUE && !isCut(audit);
            checkSignatures(roots, remembered, id, rules, sound);
            boolean direct = audit.isDirect();
            if (!scope.quick()) {
                follow();
                erasures.finish(audit.end(), goOn -> rescan(start, end, goOn));
            }
            CorruptionException behind = ledger.damage();
            if (behind != null && !damages.ofLedger() && !erasures.accountsFor(behind)) {
                damages.add(behind, audit.heightOfKnown());
            }
            if (!scope.quick()) {
                files.checkKeys(rules.keys(), sound);
                if (scope.table() != null && audit.covered() == 0) {
                    damages.note("The given " + (scope.ofKey() ? "key" : "table")
                            + " has no entries, so no entries were verified.");
                }
                files.checkBackups();
                files.checkGapsAndMembers();
                files.checkErasedSpace();
                direct &= auditIndex(pool, content, state, start, audit, rules);
            }
            progress.checked(bytesTotal, bytesTotal, audit.end().blocks());
            if (!direct) {
                damages.note(
                        "The data was read from memory and not from a disk: the file system is in memory, or does not"
                                + " allow reads past the system's cache.");
            }
            return new VerifyReport(
                    audit.blocks(),
                    scope.quick() ? 0 : audit.entries(),
                    bytesDone,
                    (clock.nanos() - begin) / 1000,
                    direct,
                    damages.failures(),
                    damages.omitted(),
                    damages.notes());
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
            // A block was damaged after this round had checked it. A new round finds that.
            Objects.requireNonNull(round).discard();
            throw e;
        }
    }

    /**
     * Finds the present end of the ledger if another process may write to it. Then the ledger has everything that was
     * read before from other files, and the entries that erase missing values.
     */
    private void follow() throws IOException {
        if (live == null && ledger.damage() == null) {
            ledger.refresh(ledger.head());
        }
    }

    /** Whether blocks are missing at the end of the ledger, so that their content is unknown. */
    private boolean isCut(LedgerAudit audit) {
        LedgerPoint head = ledger.head();
        return ledger.damage() != null && audit.end().blocks() <= (head == null ? 0 : head.blocks());
    }

    /** @param sound whether the whole ledger was read and is good */
    private void checkSignatures(
            RootsAudit roots, List<RootClaim> remembered, @Nullable LedgerId id, RulesAudit rules, boolean sound)
            throws IOException {
        List<VerifierKey> own =
                rules.keys().values().stream().map(SystemTableHistory.Key::key).toList();
        boolean allKnown = sound && !scope.quick();
        for (RootClaim claim : remembered) {
            List<VerifierKey> known = new ArrayList<>(own);
            if (!allKnown) {
                // The private keys beside the ledger at least reveal whether the checkpoint was altered.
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
        LedgerAudit audit = new LedgerAudit(damages, tree, rules, erasures, state.point, this::ledgerRead, throttle);
        auditing = audit;
        if (recorded != null) {
            audit.expect("ledger/HEAD", recorded);
        }
        LedgerPoint reached = manifest == null ? null : manifest.reached();
        if (reached != null) {
            audit.expect(FilesAudit.MANIFEST, reached);
        }
        CorruptionException behind = ledger.damage();
        if (behind != null) {
            audit.locate(behind);
        }
        if (end != null || behind != null) {
            try (LedgerScanner walk = scanner(state.point, end)) {
                Pause.Findings soFar = () -> {
                    List<Failure> found = new ArrayList<>(
                            erasures.failuresSoFar(Objects.requireNonNull(live).index()));
                    Stream.concat(
                                    Stream.ofNullable(treeFiles).flatMap(each -> each.differences().stream()),
                                    walk.frameIndexDamage().stream())
                            .forEach(damage -> found.add(new Failure(damage, -1, -1, null, null)));
                    record(state, pool, audit, rules, treeFiles);
                    return found;
                };
                audit.run(walk, pool, pause(state, soFar));
                walk.frameIndexDamage().forEach(damage -> damages.add(damage, -1));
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
        ledger.recoveryNotes().forEach(damages::note);
        String unfinished = ledger.unfinished();
        if (unfinished != null && directory.writer() == null) {
            damages.note(unfinished);
        }
        return audit;
    }

    /** Brings the state to the last block that was checked. No batch may be waiting. */
    private static void record(
            AuditState state, AuditPool pool, LedgerAudit audit, RulesAudit rules, @Nullable TreeAudit treeFiles) {
        state.point = audit.end();
        state.treeHashes = treeFiles == null ? List.of() : treeFiles.openHashes();
        pool.moveSumsTo(state.ledgerSums);
        rules.record();
    }

    /** Null unless this is a round in the background. */
    private @Nullable Pause pause(AuditState state, Pause.Findings more) {
        if (round == null) {
            return null;
        }
        return new Pause(round, state, damages, () -> {
            state.bytesDone = bytesDone;
            return more.get();
        });
    }

    /** A damaged ledger may continue after the end that it knows. */
    private LedgerScanner scanner(LedgerPoint start, @Nullable LedgerPoint end) throws IOException {
        return new LedgerScanner(
                environment.fileSystem(), directory.ledger(), start, ledger.damage() == null ? end : null);
    }

    /** Reads the readable blocks again, until the predicate returns false. */
    private void rescan(LedgerPoint start, @Nullable LedgerPoint end, Predicate<LedgerBlock> goOn) throws IOException {
        try (LedgerScanner walk = scanner(start, end)) {
            for (LedgerScanStep step; (step = walk.next()) != null; ) {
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

    /** Compares the index with the ledger. Returns whether all SSTables were read from the disk. */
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
        boolean whole = index.read(pool, damages, pause(state, spans::failures));
        EntrySums sums = state.ledgerSums;
        List<Integer> differing = new ArrayList<>(sums.differing(index.sums()));
        long sound = Math.min(audit.soundEntries(), audit.end().entries());
        differing.removeIf(stretch -> Math.min(sums.begin(stretch + 1), content.end()) > sound);
        if (!whole) {
            damages.note("The index was not compared with the ledger, because a part of it cannot be read.");
        } else if (!differing.isEmpty()) {
            Failure unnamed = new Failure(
                    "index/", 0, -1, "index and ledger differ near sequence " + sums.begin(differing.get(0)));
            if (round != null) {
                round.found(List.of(unnamed)); // Naming the entries reads the index again.
            }
            try {
                new IndexDifferences(index, ledger, scope, new EntryHash(state.hashKey), damages).name(differing);
            } catch (CorruptionException e) {
                damages.note("The index differs from the ledger, and not all differences could be determined: "
                        + e.getMessage() + ".");
            }
            if (damages.isEmpty()) {
                damages.add(unnamed);
            }
        } else if (sound < content.end()) {
            damages.note("The index was compared with the ledger only up to the damage.");
        } else {
            spans.failures().forEach(damages::add);
            if (start.isGenesis() && damages.isEmpty()) {
                checkUnique(content, rules);
            }
        }
        return index.isDirect();
    }

    /** Looks for write-once keys with two entries. Uses the index, which is known to be correct by now. */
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
        // The index on disk may end before the ledger. Opening it adds the missing blocks in memory, if they are not
        // too many.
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
            damages.note(
                    "It could not be checked whether write-once keys have only one entry: " + e.getMessage() + ".");
        } finally {
            opened.ledger().abandon();
        }
    }

    private void checkUnique(IndexComparison.IndexContent content, RulesAudit rules, LevelCursor.SstableOpener opener)
            throws IOException {
        UniqueKeyAudit keys = new UniqueKeyAudit(content, opener, ledger, scope, damages);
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

    /** Verifies a database that is not open in this process; see {@code BlockDb.verify}. */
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
        CorruptionCollector damages = new CorruptionCollector();
        damages.add(e, -1);
        return new VerifyReport(0, 0, 0, 0, true, damages.failures(), 0, List.of());
    }
}
