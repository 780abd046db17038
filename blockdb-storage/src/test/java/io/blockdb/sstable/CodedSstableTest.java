package io.blockdb.sstable;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.MergingCursor;
import io.blockdb.base.TableName;
import io.blockdb.codec.Dictionary;
import io.blockdb.codec.DictionaryEncoder;
import io.blockdb.db.fixtures.Events;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.memory.CachePool;
import io.blockdb.sstable.Oracle.At;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** SSTables of version 2: when they get dictionaries, that they read as their input, and what a faulty encoder does. */
@Tag("gate")
final class CodedSstableTest {
    private static final TableName TABLE = TableName.of("events");

    /** Enough events for the sample of a dictionary, and about twice as many after it. */
    private static final int COUNT = 3000;

    /** The bound for the size of a file that gains nothing, because the properties of version 2 have one more byte. */
    private static final double NO_LARGER = 1.0001;

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Random random = Seed.random();
    private final PageCache cache = new PageCache(0);

    /** The files of version 2 that were written so far. */
    private final List<Sstable> written = new ArrayList<>();

    private int trainings;

    private IndexCoding coding = new IndexCoding(new IndexCoding.Encoders() {
        @Override
        Dictionary train(List<byte[]> samples) throws CorruptionException {
            trainings++;
            return super.train(samples);
        }
    });

    private long sequence;
    private long fileNumber;

    @AfterEach
    void close() {
        written.forEach(Sstable::close);
        cache.close();
    }

    private static Path path(long number) {
        return Path.of("/" + SstableFormat.fileName(number));
    }

    private Oracle add(Oracle content, TableName table, int count, LongFunction<byte[]> values) {
        for (int i = 0; i < count; i++, sequence++) {
            content.entries.put(new At(table.indexKey(Events.key(sequence)), sequence), values.apply(sequence));
        }
        return content;
    }

    private Oracle events(int shape) {
        return add(new Oracle(), TABLE, COUNT, number -> Events.value(shape, number));
    }

    private SstableCoder coder(long entries) {
        return coding.newCoder(entries, (table, visitor) -> {
            for (Sstable file : written) {
                visitor.accept(file);
            }
        });
    }

    private Sstable flush(Oracle content) throws IOException {
        fileNumber++;
        content.write(files, path(fileNumber), fileNumber, SstableOptions.DEFAULT, coder(content.entries.size()));
        return openAndCheck(content);
    }

    private Sstable compact(Oracle content, List<Sstable> inputs) throws IOException {
        fileNumber++;
        try (SstableWriter writer = new SstableWriter(
                        files, path(fileNumber), fileNumber, SstableOptions.ofLevel(2), coder(content.entries.size()));
                EntryCursor merged = new MergingCursor(
                        inputs.stream().map(Sstable::cursorForCopying).toList())) {
            for (boolean there = merged.first(); there; there = merged.next()) {
                writer.copy(merged);
            }
            writer.finish();
        }
        return openAndCheck(content);
    }

    private Sstable openAndCheck(Oracle content) throws IOException {
        Sstable file = Sstable.open(files, path(fileNumber), fileNumber, cache);
        written.add(file);
        content.assertContentOf(file);
        content.assertVerifies(files, path(fileNumber), fileNumber);
        return file;
    }

    /** Returns the size of a file as a fraction of its size in version 1. */
    private double ratio(Sstable file, Oracle content) throws IOException {
        long plain = content.write(new MemoryFileSystem(), path(1), 1, SstableOptions.DEFAULT)
                .fileSize();
        return (double) file.summary().fileSize() / plain;
    }

    private static List<DictionaryId> ids(Sstable file) {
        return file.dictionaries().stream().map(DictionaryRef::id).toList();
    }

    @Test
    void eachLargeTableGetsItsOwnDictionary() throws IOException {
        Oracle content = add(events(0), TableName.of("other"), COUNT, number -> Events.value(1, number));
        add(content, TableName.of("small"), 500, Events::value);
        Sstable file = flush(content);
        assertEquals(
                List.of(TABLE, TableName.of("other")),
                ids(file).stream().map(DictionaryId::table).toList());
        assertTrue(ratio(file, content) < 0.75);
        assertEquals(0, coding.failures());
    }

    @Test
    void valuesOfAnyBytesAndLengthsMixWithCodedOnes() throws IOException {
        Oracle content = events(0);
        content.entries.putAll(Oracle.random(random, 300, TableName.of("a"), TableName.of("z")).entries);
        for (int first = 0; first < 256; first++) {
            byte[] value = Arrays.copyOf(Events.value(first), 1 + random.nextInt(first % 16 == 0 ? 1100 : 130));
            value[0] = (byte) first;
            add(content, TABLE, 1, number -> value);
        }
        Sstable file = flush(content);
        assertEquals(
                1, ids(file).stream().filter(id -> id.table().equals(TABLE)).count());
        compact(content, List.of(file));
    }

    @Test
    void aValueStaysValidWhenTheCursorOfATableMovesOn() throws IOException {
        Oracle content = events(0);
        List<IndexHit> kept = new ArrayList<>();
        try (EntryCursor cursor = flush(content).cursor(TABLE)) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                kept.add(new IndexHit(
                        cursor.sequence(), cursor.valueArray(), cursor.valueOffset(), cursor.valueLength()));
            }
        }
        assertEquals(COUNT, kept.size());
        for (IndexHit hit : kept) {
            assertArrayEquals(
                    Events.value(hit.sequence()),
                    Arrays.copyOfRange(hit.array(), hit.offset(), hit.offset() + hit.length()));
        }
    }

    @Test
    void aDictionaryIsReusedUntilTheValuesDriftAndWhenTheyReturn() throws IOException {
        List<DictionaryId> first = ids(flush(events(0)));
        assertEquals(first, ids(flush(events(0))));
        assertEquals(1, trainings);
        List<DictionaryId> second = ids(flush(events(1)));
        assertEquals(2, trainings);
        assertEquals(second, ids(flush(events(1))));
        assertEquals(first, ids(flush(events(0))));
        assertEquals(2, trainings);
    }

    @Test
    void aCompactionKeepsTheDictionariesOfItsInputsAndCodesPlainValues() throws IOException {
        Oracle all = new Oracle();
        for (int shape = 0; shape < 3; shape++) {
            Oracle content = events(shape);
            flush(content);
            all.entries.putAll(content.entries);
        }
        List<Sstable> inputs = List.copyOf(written);
        Sstable merged = compact(all, inputs);
        inputs.forEach(input -> assertTrue(ids(merged).containsAll(ids(input))));

        Oracle old = add(new Oracle(), TableName.of("old"), 3 * COUNT, Events::value);
        old.write(files, path(100), 100, SstableOptions.DEFAULT);
        try (Sstable versionOne = Sstable.open(files, path(100), 100, cache)) {
            assertTrue(ratio(compact(old, List.of(versionOne)), old) < 0.65);
        }
    }

    @Test
    void constantDriftIsLimitedInTrainingsAndDictionariesAndTakesNoMoreSpace() throws IOException {
        Oracle all = new Oracle();
        for (int shape = 0; shape < 12; shape++) {
            Oracle content = events(shape);
            assertTrue(ratio(flush(content), content) < NO_LARGER);
            all.entries.putAll(content.entries);
        }
        assertEquals(8, trainings);
        assertTrue(ratio(compact(all, List.copyOf(written)), all) < 1);
    }

    @Test
    void valuesBeyondTheLastDictionaryOfAFileAreStoredPlain() throws IOException {
        Oracle all = new Oracle();
        for (int i = 0; i <= SstableFormat.MAX_DICTIONARIES; i++) {
            coding = new IndexCoding();
            Oracle content = add(new Oracle(), TableName.of("t" + i), 1200, Events::value);
            assertEquals(1, flush(content).dictionaries().size());
            all.entries.putAll(content.entries);
        }
        assertEquals(
                SstableFormat.MAX_DICTIONARIES,
                compact(all, List.copyOf(written)).dictionaries().size());
    }

    @Test
    void smallTablesAndRandomBytesAreNotTrainedAndTakeNoMoreSpace() throws IOException {
        Oracle tables = new Oracle();
        for (int i = 0; i < 40; i++) {
            add(tables, TableName.of("t" + i), 1100, Events::value);
        }
        Oracle noise = add(new Oracle(), TABLE, COUNT, number -> {
            byte[] value = new byte[200];
            random.nextBytes(value);
            value[0] = 0;
            return value;
        });
        assertTrue(ratio(flush(tables), tables) < NO_LARGER);
        assertTrue(ratio(flush(noise), noise) < NO_LARGER);
        assertEquals(0, trainings);
    }

    @Test
    void pagesThatSuitLz4GetItRightAfterPackedOnes() throws IOException {
        Oracle bareKeys = new Oracle();
        Oracle repetitions = new Oracle();
        for (int i = 0; i < 10; i++) {
            add(bareKeys, TableName.of("t" + i + "a"), 500, number -> new byte[0]);
            // These pages are short enough when packed, but much shorter with LZ4.
            add(repetitions, TableName.of("t" + i + "b"), 500, number -> new byte[60]);
        }
        Oracle alternating = new Oracle();
        alternating.entries.putAll(bareKeys.entries);
        alternating.entries.putAll(repetitions.entries);
        long apart = flush(bareKeys).summary().fileSize()
                + flush(repetitions).summary().fileSize();
        long together = flush(alternating).summary().fileSize();
        assertTrue(together < 1.05 * apart, together + " bytes together, " + apart + " apart");
    }

    @Test
    void aTableForWhichLz4IsBetterIsNotTrainedAgainSoon() throws IOException {
        for (int i = 0; i < 3; i++) {
            // Each value has 20 revisions, and nothing in common with other values.
            Oracle content = new Oracle();
            for (int number = 0; number < COUNT; number++) {
                content.entries.put(
                        new At(TABLE.indexKey(Events.key(number / 20)), sequence++),
                        Events.value(number / 20, number / 20));
            }
            assertEquals(List.of(), flush(content).dictionaries());
        }
        assertEquals(1, trainings);
    }

    @Test
    void filesShareADecoderThatThePoolIsChargedFor() throws IOException {
        Sstable one = flush(events(0));
        Sstable other = flush(events(0));
        Dictionary dictionary = one.dictionary(one.dictionaries().get(0));
        assertSame(dictionary, other.dictionary(other.dictionaries().get(0)));
        long charged = CachePool.PROCESS.bytes();
        cache.close();
        assertTrue(charged - CachePool.PROCESS.bytes() >= dictionary.memoryBytes());
    }

    @Test
    void aCorruptDictionaryIsReportedByReadsAndVerificationButDoesNotStopAFlush() throws IOException {
        Oracle content = events(0);
        FrameRef frame = flush(content).dictionaries().get(0).frame();
        written.remove(0).close();
        byte[] good = files.content(path(1));
        byte[] changed = good.clone();
        changed[(int) frame.offset() + SstableFormat.FRAME_HEAD_LENGTH + 4] ^= 1;
        for (byte[] bytes : List.of(changed, new SstableForger(good).withChecksums(changed.clone()))) {
            files.setContent(path(1), bytes);
            try (Sstable file = Sstable.open(files, path(1), 1, new PageCache(0))) {
                At last = content.entries.lastKey();
                assertEquals(
                        frame.offset(),
                        assertThrows(CorruptionException.class, () -> file.get(last.key(), last.sequence()))
                                .offset());
                assertThrows(CorruptionException.class, () -> file.cursor(TABLE).last());
                assertThrows(CorruptionException.class, () -> content.assertVerifies(files, path(1), 1));
            }
        }
        written.add(Sstable.open(files, path(1), 1, new PageCache(0)));
        assertEquals(1, flush(events(0)).dictionaries().size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedTrainingLeavesTheValuesPlain(boolean outOfMemory) throws IOException {
        coding = new IndexCoding(new IndexCoding.Encoders() {
            @Override
            Dictionary train(List<byte[]> samples) {
                if (outOfMemory) {
                    throw new OutOfMemoryError("injected");
                }
                throw new IllegalStateException("injected");
            }
        });
        assertEquals(List.of(), flush(events(0)).dictionaries());
        assertEquals(1, coding.failures());
    }

    @Test
    void aTrainingWaitsForThatOfAnotherDatabase() throws Exception {
        IndexCoding otherDatabase = new IndexCoding();
        FutureTask<Dictionary> otherTraining = new FutureTask<>(() -> otherDatabase.train(List.of(new byte[100])));
        Thread other = new Thread(otherTraining);
        AtomicBoolean waited = new AtomicBoolean();
        coding = new IndexCoding(new IndexCoding.Encoders() {
            @Override
            Dictionary train(List<byte[]> samples) throws CorruptionException {
                other.start();
                await("the other training waits or ends", () -> waitsForThisThread(other) || otherTraining.isDone());
                Dictionary dictionary = super.train(samples);
                waited.set(!otherTraining.isDone());
                return dictionary;
            }
        });
        assertEquals(1, flush(events(0)).dictionaries().size());
        assertTrue(waited.get(), "two dictionaries were trained at the same time");
        assertNotNull(otherTraining.get());
    }

    private static boolean waitsForThisThread(Thread thread) {
        ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.getId());
        return info != null && info.getLockOwnerId() == Thread.currentThread().getId();
    }

    @Test
    void wronglyCodedValuesAreStoredPlain() throws IOException {
        int[] faults = {0};
        coding = new IndexCoding(new IndexCoding.Encoders() {
            @Override
            int encode(DictionaryEncoder encoder, byte[] value, int from, int end, byte[] out) {
                // The values of the sample begin at offset 0, and those that are written do not.
                if (from == 0 || random.nextInt(10) > 0) {
                    return super.encode(encoder, value, from, end, out);
                }
                byte[] other = value.clone();
                other[end - 2] ^= 1;
                return switch (faults[0]++ % 3) {
                    case 0 -> super.encode(encoder, other, from, end, out);
                    case 1 -> super.encode(encoder, value, from, end, out) - 1;
                    default -> throw new IllegalStateException("injected");
                };
            }
        });
        assertNotNull(flush(events(0)));
        assertTrue(faults[0] > 3);
        assertEquals(faults[0], coding.failures());
    }

    @Test
    void wronglyPackedPagesAreStoredAsInVersionOne() throws IOException {
        int[] faults = {0};
        coding = new IndexCoding(new IndexCoding.Encoders() {
            @Override
            int pack(byte[] page, int length, int prefixLength, byte[] out) {
                int packedLength = super.pack(page, length, prefixLength, out);
                switch (faults[0]++ % 3) {
                    case 0 -> out[2] ^= 1;
                    case 1 -> out[0] = -1;
                    default -> throw new IllegalStateException("injected");
                }
                return packedLength;
            }
        });
        Oracle content = add(new Oracle(), TABLE, 1000, number -> new byte[0]);
        flush(content);
        assertTrue(faults[0] > 3);
        assertEquals(faults[0], coding.failures());

        coding = new IndexCoding();
        assertTrue(ratio(flush(content), content) < 0.75);
    }

    @Test
    void aFileOfVersionOneGetsDecodedValues() throws IOException {
        Oracle content = events(0);
        try (SstableWriter writer = new SstableWriter(files, path(9), 9, SstableOptions.DEFAULT);
                EntryCursor cursor = flush(content).cursorForCopying()) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                writer.copy(cursor);
            }
            writer.finish();
        }
        content.assertVerifies(files, path(9), 9);
    }
}
