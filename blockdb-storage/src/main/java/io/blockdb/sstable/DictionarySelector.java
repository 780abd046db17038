package io.blockdb.sstable;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.codec.Dictionary;
import io.blockdb.codec.DictionaryEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the dictionary for one table's plain values in one flush or compaction, while they are being written.
 *
 * <ol>
 *   <li>The first 128 KiB of values are the sample, and stay plain until a later compaction. So a table with fewer gets
 *       no dictionary, and the input is read only once.
 *   <li>The table's newest dictionaries are taken from the SSTables, and tried on the last quarter of the sample. The
 *       best is used if the sample, together with that dictionary, takes clearly less space than with LZ4 alone.
 *   <li>If there is none, or the values have drifted away from it, a new one is trained on the rest of the sample, and
 *       tried in the same way. That waits until the table has proved to be a 32nd of all entries, which bounds the
 *       number of dictionaries, and is subject to the rate limit of {@link IndexCoding}.
 * </ol>
 *
 * <p>The sample has only bytes that the SSTable stores anyway. An erasable value is never among them, because the index
 * has only its ledger offset. That is decided when the entry is committed, so altering a table cannot race with this.
 *
 * <p>Threading: not thread-safe.
 */
final class DictionarySelector {
    private static final Logger LOG = LoggerFactory.getLogger(DictionarySelector.class);

    private static final int SAMPLE_BYTES = 128 << 10;
    private static final int CANDIDATES_MAX = 4;
    private static final int TRAINED_TABLES_MAX = 32;

    /** Values have drifted when they take this multiple of the space that they took when the dictionary was new. */
    private static final double DRIFT = 1.25;

    /** A dictionary must reduce the size to this fraction, compared with LZ4 or with the previous dictionary. */
    private static final double GAIN = 0.9;

    /** To estimate its stored size, a sample is compressed in chunks as long as the pages of the deep levels. */
    private static final int CHUNK_BYTES = 8 << 10;

    /**
     * A dictionary that suits the sample.
     *
     * @param permille the stored size of the sample's last quarter, in thousandths of its length
     */
    record Choice(DictionaryId id, DictionaryEncoder encoder, int permille) {}

    private record Candidate(DictionaryRef ref, Dictionary dictionary) {}

    private final IndexCoding coding;
    private final TableName table;
    private final IndexCoding.NewestFiles files;

    private final List<byte[]> sample = new ArrayList<>();
    private int sampleBytes;

    /** The stored size of the sample's last quarter without a dictionary, in thousandths of its length. */
    private int plainPermille;

    private long valuesUntilTraining;
    private boolean wantsTraining;
    private @Nullable Choice choice;

    /**
     * Creates a selector without a choice.
     *
     * @param entries the number of entries that the flush or compaction writes, of all tables
     */
    DictionarySelector(IndexCoding coding, TableName table, long entries, IndexCoding.NewestFiles files) {
        this.coding = coding;
        this.table = table;
        this.files = files;
        this.valuesUntilTraining = entries / TRAINED_TABLES_MAX;
    }

    TableName table() {
        return table;
    }

    /** Takes note of the table's next plain value, and returns the dictionary for it, or null if there is none. */
    @Nullable
    Choice offer(byte[] value, int offset, int length) {
        valuesUntilTraining--;
        if (sampleBytes < SAMPLE_BYTES) {
            sample.add(Arrays.copyOfRange(value, offset, offset + length));
            sampleBytes += length;
            if (sampleBytes >= SAMPLE_BYTES) {
                chooseKnown();
            }
        } else if (wantsTraining && valuesUntilTraining <= 0) {
            wantsTraining = false;
            if (coding.admitTraining(table) && !train()) {
                coding.postponeTraining(table);
            }
        }
        return choice;
    }

    private void chooseKnown() {
        plainPermille = permille(null);
        if (plainPermille == 1000) {
            return; // LZ4 finds no repetitions, as in encrypted or compressed values, and neither would training.
        }
        try {
            for (Candidate candidate : newestDictionaries()) {
                DictionaryEncoder encoder = new DictionaryEncoder(candidate.dictionary);
                consider(new Choice(candidate.ref.id(), encoder, permille(encoder)));
            }
        } catch (IOException e) {
            // Reads, compactions and verification report an unreadable SSTable. A flush does not depend on it.
            LOG.debug("the dictionaries of table {} cannot be read", table, e);
        } catch (RuntimeException e) {
            coding.failed("a dictionary of table " + table + " could not be tried", e);
        }
        wantsTraining = choice == null || choice.permille > DRIFT * choice.id.permille();
    }

    /** Returns the distinct dictionaries with which the table's newest values are coded, newest first. */
    private List<Candidate> newestDictionaries() throws IOException {
        List<Candidate> newest = new ArrayList<>();
        files.visit(table, file -> {
            for (DictionaryRef ref : file.dictionaries()) {
                if (ref.id().table().equals(table) && isAmongNewest(ref, newest)) {
                    newest.removeIf(other -> other.ref.id().equals(ref.id()));
                    newest.add(new Candidate(ref, file.dictionary(ref)));
                    newest.sort(Comparator.comparingLong(each -> -each.ref.largestSequence()));
                    newest.subList(Math.min(newest.size(), CANDIDATES_MAX), newest.size())
                            .clear();
                }
            }
        });
        return newest;
    }

    private static boolean isAmongNewest(DictionaryRef ref, List<Candidate> newest) {
        List<Candidate> newer = newest.stream()
                .filter(other -> other.ref.largestSequence() >= ref.largestSequence())
                .toList();
        return newer.size() < CANDIDATES_MAX
                && newer.stream().noneMatch(other -> other.ref.id().equals(ref.id()));
    }

    /** Trains a dictionary, and returns whether it has become the choice. */
    private boolean train() {
        try {
            Dictionary dictionary = coding.train(sample.subList(0, lastQuarter()));
            DictionaryEncoder encoder = new DictionaryEncoder(dictionary);
            int permille = permille(encoder);
            return consider(new Choice(DictionaryId.of(table, dictionary.toBytes(), permille), encoder, permille));
        } catch (CorruptionException | RuntimeException | OutOfMemoryError e) {
            // In a full heap, the flush that would free a memtable must not depend on the trainer's arrays.
            coding.failed("training a dictionary for table " + table + " failed", e);
            return false;
        }
    }

    /** Makes a dictionary the choice if it is clearly better than both LZ4 and the present choice. */
    private boolean consider(Choice offered) {
        double overhead = 1000.0 * offered.encoder.dictionary().storedLength() / sampleBytes;
        boolean better = offered.permille + overhead < GAIN * plainPermille
                && (choice == null || offered.permille < GAIN * choice.permille);
        if (better) {
            choice = offered;
        }
        return better;
    }

    private int lastQuarter() {
        return sample.size() - sample.size() / 4;
    }

    /**
     * Estimates the space that the sample's last quarter would take in pages, in thousandths of its length.
     *
     * @param encoder null to leave all values plain
     */
    private int permille(@Nullable DictionaryEncoder encoder) {
        byte[] coded = new byte[DictionaryEncoder.OUTPUT_LENGTH];
        ByteWriter all = new ByteWriter(SAMPLE_BYTES / 4);
        long plainBytes = 0;
        for (byte[] value : sample.subList(lastQuarter(), sample.size())) {
            plainBytes += value.length;
            int length =
                    encoder == null ? value.length : coding.encoders.encode(encoder, value, 0, value.length, coded);
            if (SstableCoder.pays(value.length, length)) {
                all.u8(SstableFormat.VALUE_CODED).bytes(coded, 0, length);
            } else {
                all.bytes(value);
            }
        }
        long storedBytes = 0;
        for (int at = 0; at < all.size(); at += CHUNK_BYTES) {
            storedBytes += SstableFrameWriter.storedLength(all.array(), at, Math.min(CHUNK_BYTES, all.size() - at));
        }
        return (int) (1000 * storedBytes / plainBytes);
    }
}
