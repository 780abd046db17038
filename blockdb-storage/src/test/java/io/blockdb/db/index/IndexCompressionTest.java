package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Workload.ROOT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.compaction.CompactionJob;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Events;
import io.blockdb.db.fixtures.IndexAudit;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.IndexCoding;
import io.blockdb.sstable.PageCache;
import io.blockdb.sstable.Sstable;
import io.blockdb.sstable.SstableCoder;
import io.blockdb.sstable.SstableForger;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.sstable.SstableOptions;
import io.blockdb.sstable.SstableWriter;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Dictionaries and packed keys in a whole database: restarts, conversion of old files, crashes, erasure and verify. */
@Tag("gate")
final class IndexCompressionTest {
    private static final Path INDEX = ROOT.resolve("index");
    private static final TableName TABLE = TableName.of("events");

    /** The number of records in one flush: enough for the sample of a dictionary, and about as many after it. */
    private static final int COUNT = 2000;

    private static final int NEVER = 100;

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Random random = Seed.random();
    private long records;

    private static Options options(MemoryFileSystem disk, int compactionThreshold) {
        return Workload.options(disk, 1)
                .withSegmentSize(8 << 20)
                .withMemtableSizeLimit(8 << 20)
                .withSstableSize(8 << 20)
                .withInlineValueLimit(512)
                .withCompactionThreshold(compactionThreshold);
    }

    private BlockDb open(int compactionThreshold) throws IOException {
        return BlockDb.open(ROOT, options(files, compactionThreshold));
    }

    private Commit write(BlockDb db, int count, LongFunction<byte[]> values) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++, records++) {
            batch.put(TABLE, Events.key(records), values.apply(records));
        }
        return db.write(batch);
    }

    private static void flush(BlockDb db) {
        LedgerState state = stateOf(db.engine());
        state.index().commitLock().lock();
        try {
            state.index().freeze(requireNonNull(state.ledger().head()));
        } finally {
            state.index().commitLock().unlock();
        }
        new Quiet(db).await();
    }

    private void writeFiles(int count) throws IOException {
        try (BlockDb db = open(NEVER)) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            for (int i = 0; i < count; i++) {
                write(db, COUNT, Events::value);
                flush(db);
            }
        }
    }

    private static IndexVersion manifest(MemoryFileSystem disk) throws IOException {
        return requireNonNull(Manifest.read(disk, INDEX));
    }

    private static List<Path> sstables(MemoryFileSystem disk) {
        return disk.snapshot().keySet().stream()
                .filter(name -> name.endsWith(".sst"))
                .map(Path::of)
                .toList();
    }

    /** Returns the format version of a manifest or an SSTable, or 0 if a crash has left no header. */
    private static int formatOf(MemoryFileSystem disk, Path file) throws IOException {
        byte[] content = disk.content(file);
        return content.length < 12 ? 0 : ByteBuffer.wrap(content).getInt(8);
    }

    /** Returns the dictionaries of all SSTables, as one character for each byte. */
    private List<String> dictionaries() throws IOException {
        List<String> all = new ArrayList<>();
        for (Path file : sstables(files)) {
            new SstableForger(files.content(file))
                    .dictionaries()
                    .forEach(each -> all.add(new String(each, ISO_8859_1)));
        }
        return all;
    }

    /**
     * Rewrites the SSTables, which must be in level 0, and the manifest.
     *
     * @param coder null for the files of release 0.6
     * @param forged the sequence of an entry whose value gets another digit, or -1
     */
    private void rewriteIndex(@Nullable SstableCoder coder, long forged) throws IOException {
        IndexVersion old = manifest(files);
        List<SstableInfo> rewritten = new ArrayList<>();
        for (SstableInfo file : old.files()) {
            Path from = SstableFormat.path(ROOT, file.fileNumber());
            long number = old.nextFileNumber() + file.fileNumber();
            try (Sstable table = Sstable.open(files, from, file.fileNumber(), new PageCache(0));
                    EntryCursor at = table.cursor();
                    SstableWriter writer = new SstableWriter(
                            files, SstableFormat.path(ROOT, number), number, SstableOptions.DEFAULT, coder)) {
                for (boolean there = at.first(); there; there = at.next()) {
                    byte[] value =
                            Arrays.copyOfRange(at.valueArray(), at.valueOffset(), at.valueOffset() + at.valueLength());
                    if (at.sequence() == forged) {
                        value[value.length - 2] ^= 1;
                    }
                    writer.add(at.keyArray(), at.keyOffset(), at.keyLength(), at.sequence(), value, 0, value.length);
                }
                rewritten.add(CompactionJob.info(writer.finish(), 0));
            }
            files.delete(from);
        }
        IndexVersion version = IndexVersion.begun()
                .afterFlush(rewritten, requireNonNull(old.ledgerId()), requireNonNull(old.reached()))
                .withExpiries(new ExpiryIndex());
        Manifest.write(files, INDEX, coder == null ? version : version.allowingCodedSstables());
    }

    /** Returns the record whose key is the greatest, so that its value comes after the sample and is coded. */
    private long lastInKeyOrder() {
        long last = 0;
        for (long number = 0; number < records; number++) {
            last = Arrays.compare(Events.key(number), Events.key(last)) > 0 ? number : last;
        }
        return last;
    }

    @Test
    void aTableKeepsItsDictionaryAcrossRestartsAndCompactions() throws IOException {
        writeFiles(1);
        List<String> first = dictionaries();
        assertEquals(1, first.size());
        for (int threshold : new int[] {NEVER, 2, 2}) {
            try (BlockDb db = open(threshold)) {
                write(db, COUNT, Events::value);
                flush(db);
                IndexAudit.check(db);
                assertEquals(0, db.engine().indexCodingFailures());
                assertEquals(Optional.empty(), db.shard().takeDowngradeWarning());
            }
            assertEquals(first, dictionaries().stream().distinct().toList());
            assertEquals(sstables(files).size(), dictionaries().size());
        }
    }

    @Test
    void anOldIndexIsConvertedByItsFirstCompactionAndNotBefore() throws IOException {
        writeFiles(3);
        rewriteIndex(null, -1);
        long oldBytes = manifest(files).totalBytes();
        try (BlockDb db = open(NEVER)) {
            write(db, 1, Events::value);
            IndexAudit.check(db);
            assertEquals(Optional.empty(), db.shard().takeDowngradeWarning());
        }
        assertEquals(2, formatOf(files, INDEX.resolve(Manifest.FILE_NAME)));

        try (BlockDb db = open(2)) {
            new Quiet(db).await();
            IndexAudit.check(db);
            assertTrue(db.shard().takeDowngradeWarning().orElseThrow().contains("rebuild the index"));
            assertEquals(Optional.empty(), db.shard().takeDowngradeWarning());
        }
        assertEquals(3, formatOf(files, INDEX.resolve(Manifest.FILE_NAME)));
        assertTrue(manifest(files).totalBytes() < 0.7 * oldBytes);
    }

    @ParameterizedTest(name = "begun by a compaction: {0}")
    @ValueSource(booleans = {false, true})
    void noCrashDuringTheConversionLeavesANewSstableWithAnOldManifest(boolean byCompaction) throws IOException {
        writeFiles(2);
        rewriteIndex(null, -1);
        List<MemoryFileSystem> crashes = new CopyOnWriteArrayList<>();
        files.failWhen((operation, path, number) -> {
            if (operation.mutates() && path.startsWith(INDEX)) {
                crashes.add(files.crashClone(UnsyncedPolicy.DROP_NONE, random));
                crashes.add(files.crashClone(UnsyncedPolicy.DROP_RANDOM, random));
            }
            return false;
        });
        try (BlockDb db = open(byCompaction ? 2 : 3)) {
            if (!byCompaction) {
                write(db, COUNT, Events::value);
            }
            flush(db);
        }
        int withNewFiles = 0;
        for (MemoryFileSystem crashed : crashes) {
            for (Path file : sstables(crashed)) {
                if (formatOf(crashed, file) == 2) {
                    assertEquals(3, formatOf(crashed, INDEX.resolve(Manifest.FILE_NAME)));
                    withNewFiles++;
                }
            }
            try (BlockDb db = BlockDb.open(ROOT, options(crashed, 2))) {
                assertFalse(db.stats().recoveryNotes().toString().contains("rebuilt from the ledger"));
                new Quiet(db).await();
                assertTrue(db.verify((done, total, blocks) -> {}).valid());
                assertArrayEquals(Events.value(7), db.get(TABLE, Events.key(7)));
            }
            assertTrue(manifest(crashed).allowsCodedSstables());
        }
        assertTrue(withNewFiles > 0);
    }

    @Test
    void verifyComparesDecodedValuesWithTheLedger() throws IOException {
        writeFiles(1);
        long sequence;
        try (BlockDb db = open(NEVER)) {
            sequence =
                    requireNonNull(db.find(TABLE, Events.key(lastInKeyOrder()))).sequence();
        }
        rewriteIndex(new IndexCoding().newCoder(COUNT, (table, visitor) -> {}), sequence);
        assertEquals(1, dictionaries().size());
        VerifyReport report = BlockDb.verify(ROOT, options(files, NEVER), (done, total, blocks) -> {});
        assertEquals(1, report.failures().size(), report::toString);
        assertTrue(report.failures().get(0).file().endsWith(".sst"), report::toString);
    }

    @Test
    void aCorruptDictionaryMakesTheNextOpenRebuildTheIndex() throws IOException {
        writeFiles(1);
        Path file = sstables(files).get(0);
        files.corrupt(
                file,
                new String(files.content(file), ISO_8859_1)
                                .indexOf(dictionaries().get(0))
                        + 5L,
                1);
        byte[] key = Events.key(lastInKeyOrder());
        try (BlockDb db = open(NEVER)) {
            assertThrows(CorruptionException.class, () -> db.get(TABLE, key));
            assertNotNull(stateOf(db.engine()).index().damage());
        }
        try (BlockDb db = open(NEVER)) {
            assertArrayEquals(Events.value(lastInKeyOrder()), db.get(TABLE, key));
        }
    }

    /** The marks are in every value of their kind, so any training on such values would make them a phrase. */
    @Test
    void noErasableValueGetsIntoADictionary() throws IOException {
        String kept = "kept-for-ever-and-ever";
        String secret = "erasable-secret-mark";
        List<Commit> erasable = new ArrayList<>();
        try (BlockDb db = open(2)) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            db.createIndex(TABLE, "by_mark", "mark", "");
            // Each memtable has values of both kinds, and is flushed and compacted under either setting.
            for (int round = 0; round < 4; round++) {
                boolean endsErasable = round % 2 == 0;
                for (boolean isErasable : new boolean[] {!endsErasable, endsErasable}) {
                    db.alterTable(TABLE, isErasable);
                    Commit commit = write(db, 1200, number -> marked(isErasable ? secret : kept, number));
                    if (isErasable) {
                        erasable.add(commit);
                    }
                }
                flush(db);
            }
            db.buildIndexes((done, total) -> {});
            assertTrue(db.stats().compactions() > 0);
            assertTrue(dictionaries().stream().anyMatch(dictionary -> dictionary.contains(kept)));
            assertTrue(dictionaries().stream().noneMatch(dictionary -> dictionary.contains("secret")));
            assertFalse(filesWith(secret).isEmpty());

            Commit last = null;
            for (int round = 0; round < erasable.size(); round++) {
                long firstRecord = 1200L * (2 * round + (round % 2 == 0 ? 1 : 0));
                for (long number = firstRecord; number < firstRecord + 1200; number++) {
                    byte[] key = Events.key(number);
                    long sequence = erasable.get(round).sequence() + number - firstRecord;
                    last = db.erase(TABLE, key, sequence, "asked", "");
                }
            }
            db.awaitErased(requireNonNull(last));
            new Quiet(db).await();
            assertEquals(List.of(), filesWith(secret));
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        }
        // Only files of version 1 are certain to show a mark as it is.
        List<Path> secondary = sstables(files).stream()
                .filter(file -> !INDEX.equals(file.getParent()))
                .toList();
        assertFalse(secondary.isEmpty());
        for (Path file : secondary) {
            assertEquals(1, formatOf(files, file));
        }
    }

    private static byte[] marked(String mark, long number) {
        return ("{\"mark\":\"" + mark + "\"," + new String(Events.value(number), UTF_8).substring(1)).getBytes(UTF_8);
    }

    private List<String> filesWith(String text) throws IOException {
        List<String> found = new ArrayList<>();
        for (String name : files.snapshot().keySet()) {
            Path file = Path.of(name);
            if (!files.isDirectory(file) && new String(files.content(file), ISO_8859_1).contains(text)) {
                found.add(name);
            }
        }
        return found;
    }
}
