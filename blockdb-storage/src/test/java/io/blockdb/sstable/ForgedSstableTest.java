package io.blockdb.sstable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.fixtures.Events;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.sstable.Oracle.At;
import io.blockdb.sstable.SstableForger.Section;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Changes an SSTable so that its checksums still fit. No reader can notice another key or value that keeps the order.
 * But a read must end, keep the order, need little memory and throw nothing but a {@link CorruptionException}. And if
 * the file passes verification, every read must return exactly the entries that verification has seen, because those
 * are compared with the ledger.
 */
@Tag("gate")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ForgedSstableTest {
    private static final int ROUNDS = Sample.size("blockdb.forgery.rounds", 150, 2000);
    private static final Path FILE = Path.of("/000005.sst");
    private static final TableName TABLE = TableName.of("t");
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** Far above what the reads of one round need, and far below the 32 MiB that a page may have. */
    private static final long ALLOCATED_BYTES_MAX = 6 << 20;

    /** The sections in which a read notices every change that would alter its result. */
    private static final Set<Section> SELF_CHECKING =
            EnumSet.of(Section.HEADER, Section.FRAME_HEAD, Section.DICTIONARY, Section.PROPERTIES, Section.FOOTER);

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Random random = Seed.random();

    /** What the reads of one file have shown. */
    private static final class Outcome {
        boolean failed;
        boolean wrong;
    }

    @FunctionalInterface
    private interface Read {
        /** Returns whether the result is the expected one. */
        boolean run() throws IOException;
    }

    /** Writes a file with several revisions of similar keys, and with two or more levels of index pages. */
    private Oracle write(boolean compress) throws IOException {
        Oracle oracle = new Oracle();
        for (int sequence = 100; sequence < 220; sequence++) {
            TableName table = sequence % 10 == 0 ? TableName.of("u") : TABLE;
            byte[] key = table.indexKey(Oracle.bytes(random, 1 + random.nextInt(3)));
            oracle.entries.put(new At(key, sequence), new byte[random.nextInt(random.nextInt(8) == 0 ? 200 : 12)]);
        }
        if (files.exists(FILE)) {
            files.delete(FILE);
        }
        oracle.write(files, FILE, 5, new SstableOptions(64 + random.nextInt(64), 3, 8, compress));
        return oracle;
    }

    @ParameterizedTest
    @EnumSource(names = "DICTIONARY", mode = EnumSource.Mode.EXCLUDE)
    void aChangeInAnySection(Section section) throws IOException {
        for (int round = 0; round < ROUNDS; round++) {
            Oracle original = write(round % 3 == 2);
            byte[] good = files.content(FILE);
            byte[] forged = new SstableForger(good).forge(section, random);
            files.setContent(FILE, forged);
            try {
                check(section, original);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("round " + round + ", byte " + Arrays.mismatch(good, forged) + ": " + e, e);
            }
        }
        files.assertNoOpenFiles();
    }

    /** Writes a file of version 2 that has coded and escaped values, packed keys, and a dictionary. */
    private Oracle writeCoded() throws IOException {
        Oracle oracle = new Oracle();
        Oracle sample = new Oracle();
        for (int sequence = 0; sequence < 1200; sequence++) {
            byte[] value = sequence % 10 == 0 ? new byte[] {-1} : Events.value(sequence);
            sample.entries.put(new At(TABLE.indexKey(Events.key(sequence)), sequence), Events.value(sequence));
            if (sequence < 60) {
                oracle.entries.put(new At(TABLE.indexKey(Events.key(sequence)), sequence), value);
            }
        }
        // The first output of a compaction takes the sample, so the second can be small and still be coded.
        SstableCoder coder = new IndexCoding().newCoder(1260, (table, visitor) -> {});
        sample.write(new MemoryFileSystem(), FILE, 4, SstableOptions.DEFAULT, coder);
        oracle.write(files, FILE, 5, new SstableOptions(512, 8, 8, true), coder);
        return oracle;
    }

    @ParameterizedTest
    @EnumSource(names = {"HEADER", "FRAME_HEAD", "DATA_PAGE", "DICTIONARY", "PROPERTIES", "FOOTER"})
    void aChangeInAFileOfVersionTwo(Section section) throws IOException {
        Oracle original = writeCoded();
        byte[] good = files.content(FILE);
        SstableForger forger = new SstableForger(good);
        assertEquals(SstableFormat.COMPRESSION_HEX_KEYS, good[SstableFormat.HEADER_LENGTH + 1]);
        for (int round = 0; round < ROUNDS; round++) {
            byte[] forged = forger.forge(section, random);
            files.setContent(FILE, forged);
            try {
                check(section, original);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("round " + round + ", byte " + Arrays.mismatch(good, forged) + ": " + e, e);
            }
        }
        files.assertNoOpenFiles();
    }

    private void check(Section section, Oracle original) throws IOException {
        Oracle verified = verified();
        for (int cacheBytes : new int[] {0, 1 << 20}) {
            long before = THREADS.getCurrentThreadAllocatedBytes();
            Outcome outcome = readAll(verified != null ? verified : original, new PageCache(cacheBytes));
            long allocated = THREADS.getCurrentThreadAllocatedBytes() - before;
            assertTrue(allocated < ALLOCATED_BYTES_MAX, () -> allocated + " bytes were allocated");
            if (verified != null) {
                assertFalse(outcome.failed || outcome.wrong, "reads differ from what verification has seen");
            } else if (SELF_CHECKING.contains(section)) {
                assertFalse(outcome.wrong, "a read returned a wrong result");
            }
        }
    }

    /** The entries that verification sees, or null if it reports the file. */
    private @Nullable Oracle verified() throws IOException {
        Oracle seen = new Oracle();
        SstableSink sink = new SstableSink() {
            @Override
            public void opened(boolean direct) {}

            @Override
            public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int offset, int length) {
                seen.entries.put(new At(key, sequence), Arrays.copyOfRange(page, offset, offset + length));
            }
        };
        Outcome outcome = new Outcome();
        run(outcome, () -> Sstable.verify(files.openUncached(FILE), FILE, 5, sink) != null);
        return outcome.failed ? null : seen;
    }

    private void run(Outcome outcome, Read read) throws IOException {
        try {
            outcome.wrong |= !read.run();
        } catch (CorruptionException e) {
            assertEquals("000005.sst", e.file());
            assertTrue(e.offset() >= 0 && e.offset() <= files.size(FILE), e::getMessage);
            outcome.failed = true;
        } catch (UnsupportedFormatException ofTheVersionInTheHeader) {
            outcome.failed = true;
        }
    }

    private Outcome readAll(Oracle expected, PageCache cache) throws IOException {
        Outcome outcome = new Outcome();
        run(outcome, () -> {
            try (Sstable table = Sstable.open(files, FILE, 5, cache)) {
                for (At at : expected.entries.keySet()) {
                    run(outcome, () -> gets(table, expected, at));
                }
                for (boolean forward : new boolean[] {true, false}) {
                    run(outcome, () -> scans(table.cursor(), expected, forward));
                    run(outcome, () -> scans(table.cursor(TABLE), expected.of(TABLE), forward));
                }
                Oracle ofTable = expected.of(TABLE);
                EntryCursor cursor = table.cursor(TABLE);
                for (int i = 0; i < 40; i++) {
                    At target = ofTable.near(random);
                    run(outcome, () -> seeks(cursor, ofTable, target));
                    run(outcome, () -> table.shareBefore(TABLE.indexKey(target.key())) <= 1);
                }
            }
            return true;
        });
        cache.close();
        return outcome;
    }

    private static boolean gets(Sstable table, Oracle expected, At at) throws IOException {
        IndexHit hit = table.get(at.key(), at.sequence());
        return hit != null
                && hit.sequence() == at.sequence()
                && ByteBuffer.wrap(expected.entries.get(at))
                        .equals(ByteBuffer.wrap(hit.array(), hit.offset(), hit.length()));
    }

    private static boolean scans(EntryCursor cursor, Oracle expected, boolean forward) throws IOException {
        List<Map.Entry<At, byte[]>> rest =
                new ArrayList<>((forward ? expected.entries : expected.entries.descendingMap()).entrySet());
        boolean right = true;
        int count = 0;
        At previous = null;
        boolean there = forward ? cursor.first() : cursor.last();
        for (; there; there = forward ? cursor.next() : cursor.previous()) {
            At at = new At(cursor.key(), cursor.sequence());
            assertTrue(previous == null || (forward ? isBefore(previous, at) : isBefore(at, previous)), "order");
            right &= count < rest.size() && isAt(cursor, rest.get(count));
            count++;
            previous = at;
        }
        return right && count == rest.size();
    }

    private static boolean seeks(EntryCursor cursor, Oracle expected, At target) throws IOException {
        if (cursor.seek(target.key(), target.sequence())) {
            assertFalse(isBefore(new At(cursor.key(), cursor.sequence()), target), "a seek ends before its target");
        }
        boolean right = isAt(cursor, expected.entries.ceilingEntry(target));
        if (cursor.seekBefore(target.key(), target.sequence())) {
            assertTrue(isBefore(new At(cursor.key(), cursor.sequence()), target), "a seek ends after its target");
        }
        return right && isAt(cursor, expected.entries.lowerEntry(target));
    }

    private static boolean isBefore(At one, At other) {
        return Oracle.ORDER.compare(one, other) < 0;
    }

    private static boolean isAt(EntryCursor cursor, Map.@Nullable Entry<At, byte[]> entry) {
        if (entry == null || !cursor.valid()) {
            return entry == null && !cursor.valid();
        }
        return Oracle.ORDER.compare(new At(cursor.key(), cursor.sequence()), entry.getKey()) == 0
                && ByteBuffer.wrap(entry.getValue())
                        .equals(ByteBuffer.wrap(cursor.valueArray(), cursor.valueOffset(), cursor.valueLength()));
    }

    /** Random changes rarely give a length that is huge and still within a large file. */
    @Test
    void aWrongPointerInALargeFileAllocatesLittle() throws IOException {
        Oracle large = new Oracle();
        for (int i = 0; i < 2; i++) {
            large.entries.put(new At(new byte[] {(byte) i}, i), new byte[8 << 20]);
        }
        large.write(files, FILE, 5, new SstableOptions(4096, 16, 8, false));
        byte[] content = files.content(FILE);
        SstableForger forger = new SstableForger(content.clone());
        int root = SstableFormat.HEADER_LENGTH;
        while (content[root] == SstableFormat.KIND_DATA) {
            root += SstableFormat.FRAME_HEAD_LENGTH
                    + ByteBuffer.wrap(content).getInt(root + SstableFormat.STORED_LENGTH_AT);
        }
        // The root's first entry has three lengths, a sequence and its key, and then the offset and length of a page.
        int entry = root + SstableFormat.FRAME_HEAD_LENGTH;
        content[entry + 4 + content[entry + 1] + 1]--;
        files.setContent(FILE, forger.withChecksums(content));
        try (Sstable table = Sstable.open(files, FILE, 5, new PageCache(0))) {
            long before = THREADS.getCurrentThreadAllocatedBytes();
            assertThrows(CorruptionException.class, () -> table.get(new byte[] {0}, 0));
            assertTrue(THREADS.getCurrentThreadAllocatedBytes() - before < ALLOCATED_BYTES_MAX);
        }
    }
}
